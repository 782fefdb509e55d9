// Loads a JetStream stream with three replicas, as replicated_peer.py describes.
//
// Arguments: the URLs of the servers n0, n1, ... joined by commas, a user and a password.
package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"log"
	"os"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const subject = "orders"
const inFlightMax = 4000 // the client's default

const ackInterval = 1000 // messages; the other sides commit offsets now and then, too

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func connect(url string) jetstream.JetStream {
	connection := must(nats.Connect(url, nats.RootCAs("cert.pem"), nats.UserInfo(os.Args[2], os.Args[3])))
	return must(jetstream.New(connection, jetstream.WithPublishAsyncMaxPending(2*inFlightMax)))
}

// Returns the number of the server that leads the stream. The cluster refuses until it has formed.
func createStream(js jetstream.JetStream) int {
	config := jetstream.StreamConfig{Name: subject, Subjects: []string{subject}, Storage: jetstream.FileStorage, Replicas: 3}
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(time.Second) {
		stream, err := js.CreateStream(context.Background(), config)
		if err == nil && stream.CachedInfo().Cluster != nil && stream.CachedInfo().Cluster.Leader != "" {
			return must(strconv.Atoi(strings.TrimPrefix(stream.CachedInfo().Cluster.Leader, "n")))
		}
		if time.Now().After(deadline) {
			log.Fatal("the stream has no leader: ", err)
		}
	}
}

// Returns a function that waits for `count` new messages, and returns the p99 of their latencies in milliseconds.
func consume(js jetstream.JetStream, count int) func() float64 {
	config := jetstream.ConsumerConfig{Durable: fmt.Sprint("readers", time.Now().UnixNano()),
		DeliverPolicy: jetstream.DeliverNewPolicy, AckPolicy: jetstream.AckAllPolicy, MaxAckPending: -1}
	latencies := make([]float64, 0, count)
	done := make(chan bool)
	reader := must(must(js.CreateConsumer(context.Background(), subject, config)).Consume(func(message jetstream.Msg) {
		latencies = append(latencies, float64(time.Now().UnixNano()-int64(binary.BigEndian.Uint64(message.Data())))/1e6)
		if len(latencies)%ackInterval == 0 {
			must(0, message.Ack())
		}
		if len(latencies) == count {
			close(done)
		}
	}, jetstream.PullMaxMessages(inFlightMax)))
	return func() float64 {
		<-done
		reader.Stop()
		go js.DeleteConsumer(context.Background(), subject, config.Durable)
		sort.Float64s(latencies)
		return latencies[count*99/100]
	}
}

func run(js jetstream.JetStream, size, count, rate int, consumes bool) string {
	awaitConsumer := func() float64 { return 0 }
	if consumes {
		awaitConsumer = consume(js, count)
	}
	open := make(chan jetstream.PubAckFuture, inFlightMax)
	begin := time.Now()
	go func() {
		for i := 0; i < count; i++ {
			due := begin
			if rate > 0 {
				due = begin.Add(time.Duration(i) * time.Second / time.Duration(rate))
				time.Sleep(time.Until(due))
			}
			body := make([]byte, size)
			binary.BigEndian.PutUint64(body, uint64(due.UnixNano()))
			open <- must(js.PublishAsync(subject, body))
		}
		close(open)
	}()
	for ack := range open {
		select {
		case <-ack.Ok():
		case err := <-ack.Err():
			log.Fatal(err)
		}
	}
	p99 := awaitConsumer()
	return fmt.Sprintf(`{"messagesPerSecond": %.0f, "p99Ms": %.3f, "failed": 0}`, float64(count)/time.Since(begin).Seconds(), p99)
}

func main() {
	urls := strings.Split(os.Args[1], ",")
	// Through another server, each message would take one more hop than on the other sides.
	js := connect(urls[createStream(connect(urls[0]))])
	for commands := must(os.Open("commands")); ; {
		var size, count, rate, consumes int
		must(fmt.Fscanln(commands, &size, &count, &rate, &consumes))
		fmt.Println(run(js, size, count, rate, consumes == 1))
	}
}
