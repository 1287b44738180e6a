import type { Chosen, Host } from "@coterie/host";
import type { Store } from "@coterie/store";
import type { ObjectType } from "../core/types.ts";
import type { Objects } from "../definition.ts";
import type { ObjectsOptions } from "../options.ts";

/** What all parts of a node share. */
export interface Parts {
  readonly host: Host;
  readonly store: Store;
  /** What the application uses. */
  readonly objects: Objects;
  readonly types: ReadonlyMap<string, ObjectType>;
  readonly options: Chosen<ObjectsOptions>;
  /** Identifies this start of the node. */
  readonly session: string;
  /** Aborted when the node has stopped. */
  readonly stopped: AbortSignal;
  readonly counters: Record<
    "calls" | "retries" | "commits" | "conflicts" | "works" | "alarms" | "alarm_failures",
    number
  >;
}
