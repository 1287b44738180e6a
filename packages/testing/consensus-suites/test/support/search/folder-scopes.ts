// Scopes in which a group begins, or a voter has another folder. Raft and Multi-Paxos search all of them.
import * as first from "./first-states.ts";
import { ReplacedNode } from "./replaced-node.ts";

const three = { Node: ReplacedNode, setup: { first: { voters: ["a", "b", "c"] } } };

export const folderScopes = {
  founding: {
    nodes: "ab",
    Node: ReplacedNode,
    setup: { first: { voters: ["a", "b"] } },
    isNew: true,
    budgets: { "timeout a": 2, "stall a": 1, "crash b": 1 },
    lost: /vote|poll/,
    situations: ["roll call timer"],
  },
  "emptied-voter": {
    ...three,
    prepare: first.lostAcknowledgement("empty founder"),
    budgets: { "campaign c": 1 },
    lost: /rollCall|a>|>a/,
    situations: [],
  },
  "restored-voter": {
    ...three,
    prepare: first.lostAcknowledgement("restore 0"),
    budgets: { "campaign bc": 2 },
    lost: /rollCall|a>|>a/,
    situations: [],
  },
  renewal: {
    ...three,
    prepare: first.renewal,
    budgets: { "crash b": 1, "stall b": 1 },
    lost: /heartbeatResponse|rollCall/,
    situations: ["joint configuration is left", "emptied node returns as a voter"],
  },
};
