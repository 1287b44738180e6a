// Judges a ledger with the packages by which Go trusts its checksum database. Arguments: the verifier key, and the folder with the public
// files. On standard input, as JSON: receipts with their entries in base64. Prints "ok" and how many.
package main

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

type receipt struct{ Entry, Text string }

// folder reads tiles as C2SP's tlog-tiles names them.
type folder string

func (folder) Height() int                   { return 8 }
func (folder) SaveTiles([]tlog.Tile, [][]byte) {}
func (f folder) ReadTiles(tiles []tlog.Tile) ([][]byte, error) {
	var all [][]byte
	for _, tile := range tiles {
		path := strings.Replace(tile.Path(), "tile/8/", "tile/", 1)
		data, err := os.ReadFile(filepath.Join(string(f), path))
		if err != nil {
			return nil, err
		}
		all = append(all, data)
	}
	return all, nil
}

func check(err error) {
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

func hashOf(text string) (hash tlog.Hash) {
	bytes, err := base64.StdEncoding.DecodeString(text)
	check(err)
	copy(hash[:], bytes)
	return hash
}

func treeOf(checkpoint string, verifier note.Verifier) tlog.Tree {
	opened, err := note.Open([]byte(checkpoint), note.VerifierList(verifier))
	check(err)
	lines := strings.Split(opened.Text, "\n")
	size, err := strconv.ParseInt(lines[1], 10, 64)
	check(err)
	return tlog.Tree{N: size, Hash: hashOf(lines[2])}
}

func main() {
	verifier, err := note.NewVerifier(os.Args[1])
	check(err)
	published, err := os.ReadFile(filepath.Join(os.Args[2], "checkpoint"))
	check(err)
	latest := treeOf(string(published), verifier)
	hashes := tlog.TileHashReader(latest, folder(os.Args[2]))

	var receipts []receipt
	check(json.NewDecoder(os.Stdin).Decode(&receipts))
	for _, r := range receipts {
		head, checkpoint, _ := strings.Cut(r.Text, "\n\n")
		lines := strings.Split(head, "\n")
		index, err := strconv.ParseInt(strings.TrimPrefix(lines[1], "index "), 10, 64)
		check(err)
		var proof tlog.RecordProof
		for _, line := range lines[2:] {
			proof = append(proof, hashOf(line))
		}
		entry, err := base64.StdEncoding.DecodeString(r.Entry)
		check(err)
		tree := treeOf(checkpoint, verifier)
		check(tlog.CheckRecord(proof, tree.N, tree.Hash, index, tlog.RecordHash(entry)))
		// The log of today still begins with the one of the receipt.
		growth, err := tlog.ProveTree(latest.N, tree.N, hashes)
		check(err)
		check(tlog.CheckTree(growth, latest.N, latest.Hash, tree.N, tree.Hash))
	}
	fmt.Println("ok", len(receipts))
}
