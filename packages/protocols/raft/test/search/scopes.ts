import { RaftCore } from "../../src/core/raft-core.ts";
import { Message } from "../../src/gen/raft.ts";
import { scopesOf } from "./member-scopes.ts";

const scope = scopesOf({ createCore: (...parts) => new RaftCore(...parts), codec: Message });

export const small = [
  ...["two-candidates", "late-votes", "voter-crashes", "replication", "takeover", "stale-log", "stale-read"],
  ...["figure-8", "member-change", "member-restarts", "snapshot", "late-snapshot", "hints"],
].map((name) => scope(name));

export const large = [
  "any-candidates",
  "takeover-and-crash",
  "hand-over",
  "member-change-and-crash",
  "new-member",
  "commit-quorum",
].map((name) => scope(name));
