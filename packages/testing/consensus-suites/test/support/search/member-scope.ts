import { deserialize, serialize } from "node:v8";
import { freeze } from "@coterie/test-support/search/fingerprint";
import { found } from "./first-states.ts";
import { MemberNode } from "./member-node.ts";
import { checkMembers } from "./properties.ts";

/** A snapshot travels as one message. Its first byte is 255, with which no message of the protocols begins. */
function withSnapshots(codec) {
  return {
    encode: (message) => (message.snapshot ? { finish: () => serialize(message) } : codec.encode(message)),
    decode: (bytes) => (bytes[0] === 255 ? deserialize(bytes) : codec.decode(bytes)),
  };
}

/** A scope for a protocol's `createCore` and `codec`. Unless `isNew`, the voters agree on their charter before `prepare` runs. */
export function memberScope(
  { createCore, codec },
  { nodes = "abc", Node = MemberNode, isNew, setup, prepare, ...scope },
) {
  const fixed = freeze({ voters: "abc", nodes, ...setup, createCore });
  return {
    nodes,
    create: (id) => new Node(id, fixed),
    codec: withSnapshots(codec),
    prepare(scene) {
      if (!isNew) found(scene, nodes);
      prepare?.(scene);
    },
    check: checkMembers,
    ...scope,
  };
}
