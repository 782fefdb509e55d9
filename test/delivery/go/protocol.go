// The line protocol that ../drivers.py describes. It is built with one of the other files, in the module that has that SDK.
package main

import (
	"bufio"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
)

type sendCommand struct{ kind, topic, tag, messageGroup, bodies string }

type consumeCommand struct{ member, group, kind, topic, language, expression string }

var requests, consumers sync.Map
var lastID atomic.Int64

// Blocks until the test has responded.
func ask(words ...string) string {
	id, response := fmt.Sprint(lastID.Add(1)), make(chan string, 1)
	requests.Store(id, response)
	fmt.Println(id + "\t" + strings.Join(words, "\t"))
	return <-response
}

func (command consumeCommand) callListener(body []byte) bool {
	return ask("listen", command.member, command.group, string(body)) == "success"
}

func reportReceipt(body, id string) { fmt.Println("0\treceipt\t" + body + "\t" + id) }

func describe(problem any) string { return strings.Join(strings.Fields(fmt.Sprint(problem)), " ") }

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// Runs `step` until the returned function is called.
func repeat(step func() error, shutdown func() error) func() error {
	var isStopping atomic.Bool
	stopped := make(chan error)
	go func() {
		for !isStopping.Load() {
			if err := step(); err != nil {
				ask("problem", describe(err))
			}
		}
		stopped <- shutdown()
	}()
	return func() error {
		isStopping.Store(true)
		return <-stopped
	}
}

func execute(words []string) {
	defer func() {
		if problem := recover(); problem != nil {
			fmt.Println(words[0] + "\tfailed\t" + describe(problem))
		}
	}()
	switch words[1] {
	case "send":
		send(sendCommand{words[2], words[3], words[4], words[5], words[6]})
	case "consume":
		consumers.Store(words[2]+words[3], consume(consumeCommand{words[2], words[3], words[4], words[5], words[6], words[7]}))
	default:
		stop, _ := consumers.LoadAndDelete(words[2] + words[3])
		check(stop.(func() error)())
	}
	fmt.Println(words[0] + "\tdone")
}

func serve() {
	fmt.Println("0\tdone")
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		if words := strings.Split(input.Text(), "\t"); words[1] == "response" {
			response, _ := requests.LoadAndDelete(words[0])
			response.(chan string) <- words[2]
		} else {
			go execute(words)
		}
	}
}
