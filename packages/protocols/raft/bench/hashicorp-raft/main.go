// One member of hashicorp/raft with its BoltDB store. It takes the same orders as member.ts.
package main

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb"
)

type order struct {
	Do, ID, Secret, Directory string
	Addresses                 map[string]string
	Callers, DurationMs       int
	First, Keys, ValueBytes   uint32
}

// The log cache, the pool of connections and the snapshots have Consul's values. Like Consul, it keeps the library's
// pipelining and its batches of 64 entries.
func start(o order, state *store) *raft.Raft {
	config := raft.DefaultConfig()
	config.LocalID, config.LogOutput, config.LogLevel = raft.ServerID(o.ID), io.Discard, "ERROR"
	config.SnapshotThreshold, config.SnapshotInterval = 16384, 30*time.Second
	snapshots := must(raft.NewFileSnapshotStore(o.Directory, 2, io.Discard))
	bolt := must(raftboltdb.NewBoltStore(filepath.Join(o.Directory, "raft.db")))
	logs := must(raft.NewLogCache(512, bolt))
	transport := raft.NewNetworkTransport(listen(o.Addresses[o.ID], o.Secret), 3, 10*time.Second, io.Discard)
	if o.ID == "a" {
		var voters raft.Configuration
		for id, address := range o.Addresses {
			voters.Servers = append(voters.Servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(address)})
		}
		must(0, raft.BootstrapCluster(config, logs, bolt, snapshots, transport, voters))
	}
	return must(raft.NewRaft(config, state, logs, bolt, snapshots, transport))
}

func write(member *raft.Raft, o order, n uint32) {
	command := make([]byte, headerBytes+o.ValueBytes)
	binary.LittleEndian.PutUint32(command, n%o.Keys)
	binary.LittleEndian.PutUint32(command[4:], uint32(len(command)))
	binary.LittleEndian.PutUint32(command[headerBytes:], n)
	future := member.Apply(command, time.Minute)
	must(0, future.Error())
	if future.Response() != n {
		log.Fatalf("write %d has a wrong result", n)
	}
}

func load(member *raft.Raft, o order) any {
	var calls atomic.Uint32
	var callers sync.WaitGroup
	began := time.Now()
	for i := 0; i < o.Callers; i++ {
		callers.Add(1)
		go func() {
			defer callers.Done()
			for time.Since(began) < time.Duration(o.DurationMs)*time.Millisecond {
				write(member, o, o.First+calls.Add(1)-1)
			}
		}()
	}
	callers.Wait()
	return map[string]any{"calls": calls.Load(), "tookMs": time.Since(began).Seconds() * 1000}
}

func main() {
	state := &store{contents: contents{Values: map[uint32][]byte{}}}
	var member *raft.Raft
	orders := json.NewDecoder(os.Stdin)
	for o := (order{}); orders.Decode(&o) == nil; o = (order{}) {
		var reply any
		switch o.Do {
		case "start":
			member = start(o, state)
		case "load":
			reply = load(member, o)
		case "status":
			state.Lock()
			reply = map[string]any{"leads": member.State() == raft.Leader, "count": state.Count, "sum": state.Sum}
			state.Unlock()
		}
		fmt.Printf("%s\n", must(json.Marshal(reply)))
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
