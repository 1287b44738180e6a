import { type Host, withHost, withTransport } from "@coterie/node-kit";
import type { Channel, ChannelOptions, Clock, Codec, Disk } from "@coterie/ports";
import { GroupError, StateMachineError } from "../errors.ts";
import type { SnapshotMessage } from "../gen/log.ts";
import { shareLinks } from "../links.ts";
import { reportFailure } from "../warn.ts";
import type { SharedChannel } from "./shared-channel.ts";

/** What the groups of a host share. */
export interface Shared<Message = unknown> {
  readonly host: Host;
  readonly clock: Clock;
  readonly disk: Disk;
  readonly control: SharedChannel<Message>;
  readonly bulk: SharedChannel<SnapshotMessage>;
  /** Stops the host, or reports that one of its groups has failed. */
  readonly fail: (error: Error) => void;
  /** Returns how often this node has opened a group. Call it only after the group's share of the journal is open. */
  readonly epoch: (group: string) => number;
}

/** The host as one group sees it, and a function that stops the group. */
export interface GroupHost {
  readonly host: Host;
  readonly abort: (reason: unknown) => void;
}

/**
 * Creates the host for one group. The groups share the timer, the channels and the folder. Everything else comes from the real
 * host. The real host outlives the group, so disposing of the group's host does nothing.
 */
export function groupHost(shared: Shared, group: string): GroupHost {
  const { clock, disk, control, bulk } = shared;
  // Every group has its own signal: a shared signal might have thousands of listeners, which would make changes slow.
  const failed = new AbortController();
  const abort = (reason: unknown): void => failed.abort(reason);
  const transport = withTransport(shared.host.transport, {
    // A member opens two channels: for the protocol's messages on the control lane, and for snapshots on the bulk lane.
    open<M>(_name: string, _codec: Codec<M>, { lane = "control" }: ChannelOptions = {}): Channel<M> {
      return (lane === "bulk" ? bulk : control).open(group) as Channel<unknown> as Channel<M>;
    },
    async [Symbol.asyncDispose]() {},
  });
  shareLinks(transport, shared.host.transport);
  const wrapped = withHost(shared.host, {
    clock,
    disk,
    transport,
    failed: failed.signal,
    // Increases when the group is closed and opened again, even though the real host's epoch does not.
    get epoch() {
      return shared.epoch(group);
    },
    // A failure that only concerns this group does not stop the other groups.
    fail(error) {
      // The member reports a `GroupError`. The host reports any other error, unless an earlier group has failed it.
      if (!(error instanceof GroupError) && shared.host.failed.aborted && !failed.signal.aborted)
        reportFailure(shared.host, group, error);
      if (!(error instanceof GroupError) || error instanceof StateMachineError) shared.fail(error);
      else abort(error);
    },
    // `host.metrics()` has only the totals of `Groups`. Prometheus also gets each group, under its label.
    measure: (name, values, description) =>
      (description && shared.host.measure(`shared:${name}`, () => ({}), { values, ...description })) ??
      (() => {}),
    async [Symbol.asyncDispose]() {},
  });
  // A group reads these members for every entry and message, and the wrapper's lookup is slow.
  const { id, reach } = wrapped;
  const host: Host = Object.create(wrapped, {
    id: { value: id },
    clock: { value: clock },
    reach: { value: reach },
  });
  return { host, abort };
}
