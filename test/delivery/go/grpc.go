// Apache's gRPC SDK with its default settings. Arguments: ADDRESS USER PASSWORD TOPIC...
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	sdk "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
)

var producer sdk.Producer
var always = context.Background()

func config(group string) *sdk.Config {
	return &sdk.Config{Endpoint: os.Args[1], ConsumerGroup: group,
		Credentials: &credentials.SessionCredentials{AccessKey: os.Args[2], AccessSecret: os.Args[3]}}
}

func send(command sendCommand) {
	message := &sdk.Message{Topic: command.topic, Body: []byte(command.bodies)}
	message.SetTag(command.tag)
	switch command.kind {
	case "async":
		result := make(chan error, 1)
		producer.SendAsync(always, message, func(_ context.Context, _ []*sdk.SendReceipt, err error) { result <- err })
		check(<-result)
		return
	case "transaction":
		transaction := producer.BeginTransaction()
		must(producer.SendWithTransaction(always, message, transaction))
		switch ask("transact", command.bodies) {
		case "commit":
			check(transaction.Commit())
		case "rollback":
			check(transaction.RollBack())
		}
		return
	case "keyed":
		message.AddProperty("DEDUP_KEY", command.messageGroup)
		reportReceipt(command.bodies, must(producer.Send(always, message))[0].MessageID)
		return
	case "delayed":
		message.SetDelayTimestamp(time.Now().Add(time.Second))
	case "ordered":
		message.SetMessageGroup(command.messageGroup)
	}
	must(producer.Send(always, message))
}

func consume(command consumeCommand) func() error {
	filters := map[string]*sdk.FilterExpression{command.topic: sdk.NewFilterExpression(command.expression)}
	if command.language == "sql" {
		filters[command.topic] = sdk.NewFilterExpressionWithType(command.expression, sdk.SQL92)
	}
	if command.kind == "simple" {
		return startSimple(command, filters)
	}
	listener := &sdk.FuncMessageListener{Consume: func(view *sdk.MessageView) sdk.ConsumerResult {
		if command.callListener(view.GetBody()) {
			return sdk.SUCCESS
		}
		return sdk.FAILURE
	}}
	pushed := must(sdk.NewPushConsumer(config(command.group), sdk.WithPushMessageListener(listener),
		sdk.WithPushSubscriptionExpressions(filters)))
	check(pushed.Start())
	return pushed.GracefulStop
}

func startSimple(command consumeCommand, filters map[string]*sdk.FilterExpression) func() error {
	simple := must(sdk.NewSimpleConsumer(config(command.group), sdk.WithSimpleAwaitDuration(5*time.Second),
		sdk.WithSimpleSubscriptionExpressions(filters)))
	check(simple.Start())
	return repeat(func() error {
		views, err := simple.Receive(always, 16, 15*time.Second)
		if err != nil && !strings.Contains(err.Error(), "MESSAGE_NOT_FOUND") { // an empty response is an error in this SDK
			return err
		}
		for _, view := range views {
			if command.callListener(view.GetBody()) {
				err = simple.Ack(always, view)
			} else {
				err = simple.ChangeInvisibleDuration(view, time.Second)
			}
			if err != nil {
				fmt.Println(describe(err))
			}
		}
		return nil
	}, simple.GracefulStop)
}

func main() {
	checker := &sdk.TransactionChecker{Check: func(view *sdk.MessageView) sdk.TransactionResolution {
		if ask("check", string(view.GetBody())) == "commit" {
			return sdk.COMMIT
		}
		return sdk.ROLLBACK
	}}
	producer = must(sdk.NewProducer(config(""), sdk.WithTransactionChecker(checker), sdk.WithTopics(os.Args[4:]...)))
	check(producer.Start())
	serve()
}
