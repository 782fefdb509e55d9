// Apache's remoting client with its default settings. Arguments: ADDRESS USER PASSWORD.
package main

import (
	"context"
	"os"
	"runtime"
	"strings"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/apache/rocketmq-client-go/v2/rlog"
)

var nameServers = primitive.NamesrvAddr(strings.Split(os.Args[1], ";"))
var user = primitive.Credentials{AccessKey: os.Args[2], SecretKey: os.Args[3]}
var always = context.Background()
var plain, ordered rocketmq.Producer
var transactional rocketmq.TransactionProducer

type transactions struct{}

var states = map[string]primitive.LocalTransactionState{
	"commit": primitive.CommitMessageState, "rollback": primitive.RollbackMessageState, "unknown": primitive.UnknowState}

func (transactions) ExecuteLocalTransaction(message *primitive.Message) primitive.LocalTransactionState {
	return states[ask("transact", string(message.Body))]
}

func (transactions) CheckLocalTransaction(message *primitive.MessageExt) primitive.LocalTransactionState {
	return states[ask("check", string(message.Body))]
}

func sendAsync(message *primitive.Message) (result *primitive.SendResult, err error) {
	done := make(chan bool, 1)
	check(plain.SendAsync(always, func(_ context.Context, sent *primitive.SendResult, problem error) {
		result, err = sent, problem
		done <- true
		if problem != nil {
			runtime.Goexit() // after a timeout, the client would go on and panic
		}
	}, message))
	<-done
	return
}

func send(command sendCommand) {
	var batch []*primitive.Message
	for _, body := range strings.Split(command.bodies, ",") {
		batch = append(batch, primitive.NewMessage(command.topic, []byte(body)).WithTag(command.tag))
	}
	var result *primitive.SendResult
	switch command.kind {
	case "oneway":
		check(plain.SendOneWay(always, batch[0]))
		return
	case "async":
		result = must(sendAsync(batch[0]))
	case "delayed":
		result = must(plain.SendSync(always, batch[0].WithDelayTimeLevel(1)))
	case "ordered":
		batch[0].WithProperty("__SHARDINGKEY", command.messageGroup)
		result = must(ordered.SendSync(always, batch[0].WithShardingKey(command.messageGroup)))
	case "keyed":
		batch[0].WithProperty("DEDUP_KEY", command.messageGroup)
		result = must(plain.SendSync(always, batch[0]))
	case "transaction":
		result = must(transactional.SendMessageInTransaction(always, batch[0])).SendResult
	default:
		result = must(plain.SendSync(always, batch...))
	}
	if result.Status != primitive.SendOK {
		panic(result)
	}
	if command.kind == "keyed" {
		reportReceipt(command.bodies, result.TransactionID)
	}
}

func consume(command consumeCommand) func() error {
	options := []consumer.Option{consumer.WithNameServer(nameServers), consumer.WithCredentials(user),
		consumer.WithGroupName(command.group), consumer.WithInstance(command.group + "-" + command.member)}
	filter := consumer.MessageSelector{Type: consumer.TAG, Expression: command.expression}
	if command.language == "sql" {
		filter.Type = consumer.SQL92
	}
	failure := consumer.ConsumeRetryLater
	switch command.kind {
	case "pull":
		return startPull(command, filter, options)
	case "orderly":
		options, failure = append(options, consumer.WithConsumerOrder(true)), consumer.SuspendCurrentQueueAMoment
	case "broadcast":
		options = append(options, consumer.WithConsumerModel(consumer.BroadCasting),
			consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	}
	// A returned message names the client's limit of retries.
	pushed := must(rocketmq.NewPushConsumer(append(options, consumer.WithMaxReconsumeTimes(2))...))
	check(pushed.Subscribe(command.topic, filter, func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		if command.callListener(messages[0].Body) {
			return consumer.ConsumeSuccess, nil
		}
		return failure, nil
	}))
	check(pushed.Start())
	return pushed.Shutdown
}

func startPull(command consumeCommand, filter consumer.MessageSelector, options []consumer.Option) func() error {
	pulled := must(rocketmq.NewPullConsumer(options...))
	check(pulled.Subscribe(command.topic, filter))
	check(pulled.Start())
	return repeat(func() error {
		request, err := pulled.Poll(always, time.Second)
		if consumer.IsNoNewMsgError(err) {
			return nil
		}
		if err == nil {
			for _, message := range request.GetMsgList() {
				command.callListener(message.Body)
			}
			pulled.ACK(always, request, consumer.ConsumeSuccess)
		}
		return err
	}, pulled.Shutdown)
}

func producerOptions(name string, more ...producer.Option) []producer.Option {
	return append(more, producer.WithNameServer(nameServers), producer.WithCredentials(user),
		producer.WithGroupName(user.AccessKey+"-"+name), producer.WithInstanceName(user.AccessKey+"-"+name))
}

func main() {
	rlog.SetLogLevel("warn")
	plain = must(rocketmq.NewProducer(producerOptions("plain")...))
	ordered = must(rocketmq.NewProducer(producerOptions("ordered", producer.WithQueueSelector(producer.NewHashQueueSelector()))...))
	transactional = must(rocketmq.NewTransactionProducer(transactions{}, producerOptions("transactional")...))
	check(plain.Start())
	check(ordered.Start())
	check(transactional.Start())
	serve()
}
