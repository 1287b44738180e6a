import { type Host, TimeoutError } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import { bootstrap } from "../core/bootstrap.ts";
import type { StateCopy } from "../node/applying/apply-pause.ts";
import { Checks } from "../options.ts";
import type { Protocol } from "../protocol.ts";
import { type ExportedSnapshot, readExport } from "../snapshots/exported.ts";
import { GroupSnapshots } from "../snapshots/group-snapshots.ts";
import { epochBefore, removeEpoch } from "./destroyed.ts";

/** Stores a state as the first snapshot of a new group, whose only voter is this host. The caller checks that the group is new. */
export async function storeFirstSnapshot(
  host: Host,
  protocol: Protocol,
  group: string,
  { index, term, time, version, chunks }: StateCopy,
  { signal, timeoutMs = Number.POSITIVE_INFINITY }: Wait = {},
): Promise<void> {
  const checkObstacle = (): void => {
    const obstacle = host.foundingObstacle?.();
    if (obstacle !== undefined) throw new protocol.errors.GroupStateError(obstacle);
  };
  checkObstacle();
  const deadline = host.clock.now() + timeoutMs;
  const { configuration } = bootstrap(host.id, { group, voters: [host.id] });
  const snapshots = await GroupSnapshots.open(host, protocol, group, false);
  await snapshots.clear();
  const meta = { index, term, time, version, configuration, configurationIndex: 0 };
  await snapshots.write(meta, chunks, () => {
    signal?.throwIfAborted();
    checkObstacle();
    if (host.clock.now() > deadline)
      throw new TimeoutError(`The snapshot of group "${group}" was not stored within ${timeoutMs} ms.`, {
        mayCommit: false,
      });
  });
}

export const groupExists = ({ errors }: Protocol, group: string): Error =>
  new errors.GroupStateError(
    `Group ${group} exists on this host, so it cannot begin from a copy. Use an empty folder.`,
  );

/** The implementation of each protocol's `beginFrom`. */
export function beginGroup(
  protocol: Protocol,
  host: Host,
  group: string,
  snapshot: ExportedSnapshot,
  wait: Wait = {},
): Promise<void> {
  // The source is read first, because a stream that fails without a reader ends the process.
  return readExport(snapshot, async (copy) => {
    const checks = new Checks(protocol.errors);
    checks.host("beginFrom", host);
    checks.limits({ group } as never);
    checks.wait(wait);
    if ((await host.disk.list(`${protocol.name}/${group}/journal`)).length > 0)
      throw groupExists(protocol, group);
    const folder = `${protocol.name}/${group}`;
    const wasDestroyed = (await epochBefore(host.disk, folder)) > 0;
    await storeFirstSnapshot(host, protocol, group, copy, wait);
    // Otherwise the first start would delete the copy, as a remainder of the destroyed log.
    if (wasDestroyed) await removeEpoch(host.disk, folder);
  });
}
