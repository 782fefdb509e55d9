// Loads a JetStream stream with three replicas, as replicated_peer.py describes.
//
// Arguments: the URLs of the servers n0, n1, ... joined by commas, a user, a password, and the size of small
// segments or 0.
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
	if small := must(strconv.ParseInt(os.Args[4], 10, 64)); small > 0 {
		config.MaxBytes = 4 * small // the server chooses the size of its blocks
	}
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

// Returns a function that waits for `count` new messages, and returns their latencies in milliseconds.
func consume(js jetstream.JetStream, count int) func() []float64 {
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
	return func() []float64 {
		<-done
		reader.Stop()
		go js.DeleteConsumer(context.Background(), subject, config.Durable)
		return latencies
	}
}

func run(js jetstream.JetStream, size, count, rate int, consumes bool, follower int) string {
	awaitConsumer := func() []float64 { return []float64{0} }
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
	var slowest time.Duration
	for ack := range open {
		select {
		case <-ack.Ok():
			slowest = max(slowest, time.Since(time.Unix(0, int64(binary.BigEndian.Uint64(ack.Msg().Data)))))
		case err := <-ack.Err():
			log.Fatal(err)
		}
	}
	latencies := awaitConsumer()
	perSecond := float64(count) / time.Since(begin).Seconds()
	sort.Float64s(latencies)
	n := len(latencies)
	return fmt.Sprintf(`{"messagesPerSecond": %.0f, "p99Ms": %.3f, "p999Ms": %.3f, "maxMs": %.3f, "sendMaxMs": %.3f, "failed": 0, "follower": %d}`,
		perSecond, latencies[n*99/100], latencies[n*999/1000], latencies[n-1], slowest.Seconds()*1e3, follower)
}

func main() {
	urls := strings.Split(os.Args[1], ",")
	// Through another server, each message would take one more hop than on the other sides.
	leader := createStream(connect(urls[0]))
	js := connect(urls[leader])
	for commands := must(os.Open("commands")); ; {
		var size, count, rate, consumes int
		must(fmt.Fscanln(commands, &size, &count, &rate, &consumes))
		fmt.Println(run(js, size, count, rate, consumes == 1, (leader+1)%len(urls)))
	}
}
