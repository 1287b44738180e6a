import { type Closable, Events, type Host, requireHost, seededRandom, systemClock } from "@coterie/node-kit";
import { jsonCodec } from "@coterie/node-kit/wire";
import { emitWarning } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import type { AnyStateMachine } from "@coterie/state-machine";
import { memoryDisk } from "@coterie/storage";
import { memoryNetwork } from "@coterie/transport";
import { bootstrap } from "../core/bootstrap.ts";
import * as errors from "../errors.ts";
import { LogNode } from "../node/log-node.ts";
import { openLog } from "../node/open.ts";
import type { LogOptions } from "../options.ts";
import type { LogEvents, ReplicatedLog } from "../replicated-log.ts";
import { FixedLeaderCore, type FixedMessage } from "./fixed-leader.ts";

export type { CheckRun, Choice } from "./check-run.ts";
export {
  checkStateMachine,
  type Model,
  type StateMachineCheck,
  type StateMachineTest,
} from "./check-state-machine.ts";

/** One member of a group whose first member always leads. Only for tests: while that member is down, nothing is decided. */
export function createFixedLeaderLog<Command, Result, Query, Answer>(
  host: Host,
  options: LogOptions<Command, Result, Query, Answer> & { readonly voters: readonly NodeId[] },
): Promise<ReplicatedLog<Command, Result, Query, Answer> & Closable> {
  requireHost("createFixedLeaderLog", host);
  const protocol = { name: "fixed-leader", errors };
  const messages = jsonCodec<FixedMessage>();
  return openLog(
    host,
    { protocol, options, messages, bootstrap: bootstrap(host.id, options) },
    (opened) =>
      new LogNode(opened, {
        core: new FixedLeaderCore(host.id, opened.epoch, opened.durable.recovered, host.clock.now()),
        events: new Events<LogEvents>(),
        perform: () => {},
      }),
  );
}

/**
 * A replicated log with one member, in memory, for unit tests of code that uses `ReplicatedLog`. It opens no socket and no
 * file.
 */
export function createTestLog<Command, Result, Query, Answer>(
  stateMachine: AnyStateMachine<Command, Result, Query, Answer>,
): Promise<ReplicatedLog<Command, Result, Query, Answer> & Closable> {
  const failure = new AbortController();
  const clock = systemClock();
  const host: Host = {
    id: "test",
    epoch: 1,
    clock,
    random: seededRandom("test"),
    transport: memoryNetwork().transport("test"),
    disk: memoryDisk(),
    failed: failure.signal,
    fail: (error) => failure.abort(error),
    reach: () => {},
    warn: (text) => emitWarning(text),
    metrics: () => ({}),
    measure: () => () => {},
    measured: () => [],
    async [Symbol.asyncDispose]() {},
  };
  // The smallest segments, because filling one of the default size takes longer than most unit tests.
  return createFixedLeaderLog(host, {
    group: "test",
    voters: ["test"],
    stateMachine,
    journalSegmentBytes: 1,
  });
}
