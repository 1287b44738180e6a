package main

import (
	"encoding/binary"
	"encoding/gob"
	"io"
	"sync"

	"github.com/hashicorp/raft"
)

const headerBytes = 8

type contents struct {
	Values     map[uint32][]byte
	Count, Sum uint64
}

// The same state machine as in member.ts.
type store struct {
	sync.Mutex
	contents
}

var _ raft.BatchingFSM = (*store)(nil)

func (s *store) Apply(entry *raft.Log) any { return s.ApplyBatch([]*raft.Log{entry})[0] }

func (s *store) ApplyBatch(entries []*raft.Log) []any {
	s.Lock()
	defer s.Unlock()
	results := make([]any, len(entries))
	for i, entry := range entries {
		if entry.Type != raft.LogCommand {
			continue
		}
		n := binary.LittleEndian.Uint32(entry.Data[headerBytes:])
		s.Values[binary.LittleEndian.Uint32(entry.Data)] = entry.Data
		s.Count++
		s.Sum += uint64(n)
		results[i] = n
	}
	return results
}

func (s *store) Snapshot() (raft.FSMSnapshot, error) {
	values := make(map[uint32][]byte, len(s.Values))
	for key, value := range s.Values {
		values[key] = value
	}
	return contents{values, s.Count, s.Sum}, nil
}

func (s *store) Restore(source io.ReadCloser) error {
	s.Lock()
	defer s.Unlock()
	return gob.NewDecoder(source).Decode(&s.contents)
}

func (c contents) Persist(sink raft.SnapshotSink) error {
	must(0, gob.NewEncoder(sink).Encode(c))
	return sink.Close()
}

func (contents) Release() {}
