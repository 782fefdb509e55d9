// The official Go SDK with its default settings. Arguments: features|failover|send ENDPOINT USER PASSWORD.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	sdk "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
)

const invisible = 30 * time.Second

var producer sdk.Producer
var always = context.Background()

func must[T any](value T, err error) T {
	expect(err, nil)
	return value
}

func expect(got, wanted any) {
	if got != wanted {
		panic(fmt.Sprintf("got %.200v, expected %.200v", got, wanted))
	}
}

func config(group string) *sdk.Config {
	return &sdk.Config{Endpoint: os.Args[2], ConsumerGroup: group,
		Credentials: &credentials.SessionCredentials{AccessKey: os.Args[3], AccessSecret: os.Args[4]}}
}

func message(topic, body string) *sdk.Message { return &sdk.Message{Topic: topic, Body: []byte(body)} }

func consumerOf(topic string) sdk.SimpleConsumer { return filtering(topic, sdk.SUB_ALL) }

func filtering(topic string, filter *sdk.FilterExpression) sdk.SimpleConsumer {
	consumer := must(sdk.NewSimpleConsumer(config(topic), sdk.WithSimpleAwaitDuration(time.Second),
		sdk.WithSimpleSubscriptionExpressions(map[string]*sdk.FilterExpression{topic: filter})))
	expect(consumer.Start(), nil)
	return consumer
}

// An empty response is an error in this SDK.
func poll(consumer sdk.SimpleConsumer) []*sdk.MessageView {
	views, err := consumer.Receive(always, 1, invisible)
	if err != nil && !strings.Contains(err.Error(), "MESSAGE_NOT_FOUND") {
		panic(err)
	}
	return views
}

func next(consumer sdk.SimpleConsumer) *sdk.MessageView {
	for range 30 {
		if views := poll(consumer); len(views) > 0 {
			return views[0]
		}
	}
	panic("no message came")
}

func expectOnly(consumer sdk.SimpleConsumer, bodies ...string) {
	for _, body := range bodies {
		view := next(consumer)
		expect(string(view.GetBody()), body)
		expect(consumer.Ack(always, view), nil)
	}
	expect(len(poll(consumer)), 0)
}

func listening(consume func(body string) sdk.ConsumerResult) sdk.PushConsumerOption {
	return sdk.WithPushMessageListener(&sdk.FuncMessageListener{Consume: func(view *sdk.MessageView) sdk.ConsumerResult {
		return consume(string(view.GetBody()))
	}})
}

func push(topic string, consume func(body string) sdk.ConsumerResult) {
	expect(must(sdk.NewPushConsumer(config(topic), listening(consume),
		sdk.WithPushSubscriptionExpressions(map[string]*sdk.FilterExpression{topic: sdk.SUB_ALL}))).Start(), nil)
}

func expectCalls(calls chan string, bodies ...string) {
	for _, body := range bodies {
		select {
		case got := <-calls:
			expect(got, body)
		case <-time.After(30 * time.Second):
			panic("no message came")
		}
	}
}

// The listener fails with the body "b".
func expectPushed(topic string, bodies ...string) {
	calls := make(chan string, 100)
	push(topic, func(body string) sdk.ConsumerResult {
		calls <- body
		if body == "b" {
			return sdk.FAILURE
		}
		return sdk.SUCCESS
	})
	expectCalls(calls, bodies...)
}

// Polls for at most a minute.
func eventually(condition func() bool) bool {
	for end := time.Now().Add(time.Minute); time.Now().Before(end); <-time.After(100 * time.Millisecond) {
		if condition() {
			return true
		}
	}
	return false
}

// Sends and consumes. For each line of input it goes on for 500 messages, and reports on the time since the last line.
func failover() {
	var seen sync.Map
	var consumed atomic.Int64
	push("orders", func(body string) sdk.ConsumerResult {
		if _, isKnown := seen.LoadOrStore(body, true); !isKnown {
			consumed.Add(1)
		}
		return sdk.SUCCESS
	})
	lines := make(chan bool, 1)
	lines <- true
	go func() {
		for input := bufio.NewScanner(os.Stdin); input.Scan(); {
			lines <- true
		}
		os.Exit(0)
	}()
	rate := time.NewTicker(2 * time.Millisecond)
	for sent := int64(0); ; {
		failed, pause, last := 0, time.Duration(0), time.Now()
		for left := -1; left != 0; <-rate.C {
			if _, err := producer.Send(always, message("orders", fmt.Sprint("m", sent))); err != nil {
				failed++
			} else {
				sent, pause, last = sent+1, max(pause, time.Since(last)), time.Now()
			}
			if left > 0 {
				left--
			} else if len(lines) > 0 {
				<-lines
				left = 500
			}
		}
		eventually(func() bool { return consumed.Load() >= sent })
		fmt.Printf("{\"sent\": %d, \"failed\": %d, \"consumed\": %d, \"pauseMs\": %d}\n", sent, failed, consumed.Load(), pause.Milliseconds())
	}
}

var features = map[string]func(){
	"simple consumer": func() {
		one := message("simple", "one")
		one.SetTag("paid")
		one.SetKeys("k1")
		one.AddProperty("region", "north")
		sent := must(producer.Send(always, one))[0]
		consumer := consumerOf("simple")
		got := next(consumer)
		expect(got.GetMessageId()+*got.GetTag()+got.GetKeys()[0]+got.GetProperties()["region"], sent.MessageID+"paidk1north")
		expect(consumer.ChangeInvisibleDuration(got, time.Second), nil)
		expectOnly(consumer, "one")
		expect(consumer.GracefulStop(), nil)
	},
	"push consumer": func() {
		must(producer.Send(always, message("push", "b")))
		expectPushed("push", "b", "b")
	},
	"dead letters": func() {
		must(producer.Send(always, message("doomed", "b")))
		expectPushed("doomed", "b")
		dead := consumerOf("dead")
		// The first dead letter creates the topic.
		expect(eventually(func() bool { return dead.Subscribe("%DLQ%doomed", sdk.SUB_ALL) == nil }), true)
		expect(dead.Unsubscribe("dead"), nil)
		expectOnly(dead, "b")
	},
	"priority": func() {
		for _, level := range []int32{1, 3, 2} {
			one := message("priority", fmt.Sprint("p", level))
			expect(one.SetPriority(level), nil)
			must(producer.Send(always, one))
		}
		expectOnly(consumerOf("priority"), "p3", "p2", "p1")
	},
	"filters": func() {
		for _, topic := range []string{"tags", "sql"} {
			for _, price := range []string{"5", "50"} {
				one := message(topic, price)
				one.SetTag("t" + price)
				one.AddProperty("price", price)
				must(producer.Send(always, one))
			}
		}
		expectOnly(filtering("tags", sdk.NewFilterExpression("t5||other")), "5")
		expectOnly(filtering("sql", sdk.NewFilterExpressionWithType("price > 10", sdk.SQL92)), "50")
	},
	"lite topics": func() {
		for _, body := range []string{"a1", "b1", "a2"} {
			one := message("lite", body)
			one.SetLiteTopic("room-" + body[:1])
			must(producer.Send(always, one))
		}
		calls := make(chan string, 100)
		var hasSuspended atomic.Bool
		consumer := must(sdk.NewLitePushConsumer(config("lite"), sdk.NewLitePushConsumerConfig("lite", invisible),
			listening(func(body string) sdk.ConsumerResult {
				calls <- body
				if hasSuspended.Swap(true) {
					return sdk.SUCCESS
				}
				return sdk.NewConsumerResultSuspend(100 * time.Millisecond)
			})))
		expect(consumer.Start(), nil)
		expect(consumer.SubscribeLite("room-a"), nil)
		expectCalls(calls, "a1", "a1", "a2")
		expect(consumer.SubscribeLite("room-b"), nil)
		expectCalls(calls, "b1")
	},
	"FIFO": func() {
		for _, body := range []string{"a", "b", "c"} {
			one := message("fifo", body)
			one.SetMessageGroup("customer")
			must(producer.Send(always, one))
		}
		expectPushed("fifo", "a", "b", "b", "c")
	},
	"delay and recall": func() {
		due := time.Now().Add(20 * time.Second).Truncate(time.Second)
		for _, body := range []string{"recalled", "kept"} {
			one := message("delay", body)
			one.SetDelayTimestamp(due)
			if sent := must(producer.Send(always, one))[0]; body == "recalled" {
				must(producer.Recall(always, "delay", sent.RecallHandle))
			}
		}
		expectOnly(consumerOf("delay"), "kept")
		expect(time.Now().Before(due), false)
	},
	"transactions": func() {
		consumer := consumerOf("transaction")
		for _, body := range []string{"kept", "orphan"} {
			transaction := producer.BeginTransaction()
			must(producer.SendWithTransaction(always, message("transaction", body), transaction))
			if body == "kept" {
				expect(transaction.Commit(), nil)
			}
			expectOnly(consumer, body)
		}
	},
	"large body": func() {
		body := strings.Repeat("x", 4000000)
		must(producer.Send(always, message("large", body)))
		expectOnly(consumerOf("large"), body)
	},
}

// The SDK passes no options to its connections, so their constructor is replaced.
func verifyServers() {
	plain := sdk.NewRpcClient
	sdk.NewRpcClient = func(target string, _ ...sdk.RpcClientOption) (sdk.RpcClient, error) {
		return plain(target, sdk.WithRpcClientConnOption(sdk.WithTLSConfig(&tls.Config{})))
	}
}

func main() {
	if os.Getenv("VERIFY_TLS") != "" {
		verifyServers()
	}
	checker := &sdk.TransactionChecker{Check: func(*sdk.MessageView) sdk.TransactionResolution { return sdk.COMMIT }}
	topics := []string{"orders"}
	if os.Args[1] == "features" {
		topics = []string{"simple", "push", "doomed", "priority", "tags", "sql", "lite", "fifo", "delay", "transaction", "large"}
	}
	producer = must(sdk.NewProducer(config(""), sdk.WithTransactionChecker(checker), sdk.WithTopics(topics...)))
	expect(producer.Start(), nil)
	switch os.Args[1] {
	case "failover":
		failover()
	case "send":
		must(producer.Send(always, message("orders", "one")))
		fmt.Println("ok send")
		return
	}
	var running sync.WaitGroup
	for name, feature := range features {
		running.Add(1)
		go func() {
			defer running.Done()
			defer func() {
				if why := recover(); why != nil {
					fmt.Printf("FAILED %s: %v\n", name, why)
				}
			}()
			feature()
			fmt.Println("ok", name)
		}()
	}
	running.Wait()
	expect(producer.GracefulStop(), nil)
}
