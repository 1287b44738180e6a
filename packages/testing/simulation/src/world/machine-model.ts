import type { NodeId } from "@coterie/ports";
import { type OutboxLimits, outboxLimits } from "@coterie/transport/internal";
import type { StateFilesModel } from "../disk/state-disk.ts";
import { WorldOptionsError } from "../errors.ts";

/** What all machines of a world have. */
export interface MachineModel {
  /**
   * If set, hosts have `stateDisk`, so a service's `folder` is on the simulated disk. `{}`: the thresholds of a real node.
   * Dispose of such a world. Needs Node.js. Default: `folder` is a real folder.
   */
  readonly stateFiles?: StateFilesModel | undefined;
  /** The size of each disk. Default: 1 TiB. */
  readonly diskBytes?: number | undefined;
  /** The maximum length of a message, like the transport's option. Longer ones are dropped. Default: 16 MiB. */
  readonly recordBytesMax?: number | undefined;
  /** Whether hosts have `health`, with which nodes verify and repair their stored data. Default: false. */
  readonly health?: boolean | undefined;
  /** What the wall clocks show when the world begins, in milliseconds since 1970. Default: the start of 2020. */
  readonly beginsAt?: number | undefined;
  /**
   * The ids in a host's option `peers`, which it asks before it begins a group. `() => []`: hosts have no peers. Default: all
   * nodes, except those that were crashed before they first ran.
   */
  readonly peers?: ((id: NodeId, nodes: readonly NodeId[]) => readonly NodeId[]) | undefined;
}

/** The limits of each machine's transport. Throws `WorldOptionsError`. */
export function limitsOf({ recordBytesMax }: MachineModel): OutboxLimits {
  try {
    return outboxLimits(recordBytesMax === undefined ? {} : { recordBytesMax });
  } catch (cause) {
    throw new WorldOptionsError(`In machines, ${(cause as Error).message}.`);
  }
}

/** Throws `WorldOptionsError`. */
export function checkMachineModel({ stateFiles, diskBytes, beginsAt }: MachineModel): void {
  for (const [name, value] of Object.entries({ ...stateFiles, diskBytes, beginsAt }))
    if (value !== undefined && !(Number.isSafeInteger(value) && value >= 0))
      throw new WorldOptionsError(
        `${name} of machines must be an integer of at least 0, not ${String(value)}.`,
      );
}
