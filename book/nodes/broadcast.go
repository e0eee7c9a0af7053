// Broadcast is a node that tolerates partitions (challenge 3c).
//
// It sends each value from a client to all its peers, and retries until they
// acknowledge it.
package main

import (
	"encoding/json"
	"io"
	"log"
	"maps"
	"os"
	"slices"
	"sync"
	"time"
)

const retryInterval = 200 * time.Millisecond

// request has the fields of all message bodies that the node receives.
type request struct {
	Type    string   `json:"type"`
	MsgID   int      `json:"msg_id"`
	NodeID  string   `json:"node_id"`
	NodeIDs []string `json:"node_ids"`
	Message int      `json:"message"`
}

type object = map[string]any

// delivery is a value on its way to a peer.
type delivery struct {
	peer  string
	value int
}

type node struct {
	mu             sync.Mutex // guards the other fields, and stdout
	id             string
	peers          []string
	values         map[int]bool
	unacknowledged map[delivery]bool
}

func (n *node) send(dest string, body object) {
	message := object{"src": n.id, "dest": dest, "body": body}
	if err := json.NewEncoder(os.Stdout).Encode(message); err != nil {
		log.Fatal(err)
	}
}

func (n *node) gossip(d delivery) {
	n.unacknowledged[d] = true
	n.send(d.peer, object{"type": "gossip", "message": d.value})
}

func (n *node) handle(src string, req request) {
	n.mu.Lock()
	defer n.mu.Unlock()
	reply := object{"type": req.Type + "_ok", "in_reply_to": req.MsgID}
	switch req.Type {
	case "init":
		n.id = req.NodeID
		n.peers = slices.DeleteFunc(req.NodeIDs, func(id string) bool { return id == n.id })
	case "broadcast":
		n.values[req.Message] = true
		for _, peer := range n.peers {
			n.gossip(delivery{peer, req.Message})
		}
	case "read":
		// A nil slice would be encoded as null.
		reply["messages"] = slices.AppendSeq([]int{}, maps.Keys(n.values))
	case "gossip":
		n.values[req.Message] = true
		reply = object{"type": "gossip_ok", "message": req.Message}
	case "gossip_ok":
		delete(n.unacknowledged, delivery{src, req.Message})
		return
	}
	n.send(src, reply)
}

func (n *node) retryForever() {
	for range time.Tick(retryInterval) {
		n.mu.Lock()
		for d := range n.unacknowledged {
			n.gossip(d)
		}
		n.mu.Unlock()
	}
}

func main() {
	n := &node{values: map[int]bool{}, unacknowledged: map[delivery]bool{}}
	go n.retryForever()
	stdin := json.NewDecoder(os.Stdin)
	for {
		var message struct {
			Src  string
			Body request
		}
		if err := stdin.Decode(&message); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		n.handle(message.Src, message.Body)
	}
}
