import { timers } from "@coterie/consensus-suites/test/search/called-node";
import { inputScopes } from "@coterie/consensus-suites/test/search/input-scopes";
import { scopesOf } from "@coterie/consensus-suites/test/search/member-scopes";
import { memberWalks } from "@coterie/consensus-suites/test/search/member-walks";
import { InputCoverage } from "@coterie/test-support/search/inputs";
import { RaftCore } from "../../src/core/raft-core.ts";
import { Message } from "../../src/gen/raft.ts";

const protocol = { createCore: (...parts) => new RaftCore(...parts), codec: Message };
const scope = scopesOf(protocol);

export const small = [
  ...["two-candidates", "late-votes", "voter-crashes", "replication", "takeover", "stale-log", "stale-read"],
  ...["figure-8", "member-change", "member-restarts", "snapshot", "late-snapshot", "hints"],
]
  .map((name) => scope(name))
  .concat(inputScopes(protocol));

export const cores = { Raft: new InputCoverage({ classes: [RaftCore], codec: Message, timers }, small) };

export const walks = [memberWalks("raft-walks", protocol)];

export const large = [
  "any-candidates",
  "takeover-and-crash",
  "hand-over",
  "member-change-and-crash",
  "new-member",
  "commit-quorum",
].map((name) => scope(name));
