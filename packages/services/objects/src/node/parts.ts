import type { Host } from "@coterie/node-kit";
import type { Chosen } from "@coterie/options";
import type { Store } from "@coterie/store";
import type { Counters } from "../core/counters.ts";
import type { ObjectType } from "../core/types.ts";
import type { Objects } from "../definition.ts";
import type { ObjectsOptions } from "../options.ts";
import type { limitedWarnings } from "./warnings.ts";
import type { Wiring } from "./wiring.ts";

/** What all parts of a node share. */
export interface Parts {
  readonly host: Host;
  readonly store: Store;
  readonly wiring: Wiring;
  /** Whether the store has several shards. A transaction moves all of its keys to one shard. */
  readonly isSharded: boolean;
  /** What the application uses. */
  readonly objects: Objects;
  readonly types: ReadonlyMap<string, ObjectType>;
  readonly options: Chosen<ObjectsOptions>;
  /** Identifies this start of the node. */
  readonly session: string;
  /** Aborted when the node has stopped. */
  readonly stopped: AbortSignal;
  readonly counters: Counters;
  /** Warns the operator, but only a few times a minute for each topic. */
  readonly warn: ReturnType<typeof limitedWarnings>;
}
