// The calls between the nodes of a stack.
import type { Method } from "@coterie/node-kit/rpc";
import { jsonCodec } from "@coterie/node-kit/wire";
import type { Facts, Proposal, Standing } from "./groups/records.ts";
import type { Copy } from "./roster/copy.ts";
import type { GroupReport, StackStatus } from "./status/records.ts";

/** What a folder knows of the groups that have begun. */
export interface Begun extends Pick<Facts, "founders" | "drops" | "chosen"> {
  /** Whether the folder has data, and knows the outcome of each list that it has accepted. */
  readonly isComplete: boolean;
}

export interface Methods {
  /** Sends a roster, or null, and returns the peer's merged copy. */
  readonly roster: Method<Copy | null, Copy>;
  /** Makes the caller a voter of these groups. */
  readonly admit: Method<readonly string[], void>;
  readonly remove: Method<string, void>;
  readonly drop: Method<string, void>;
  /** Returns whether the peer has the same digest of its roster and facts. */
  readonly compare: Method<number, boolean>;
  readonly facts: Method<Facts, Facts>;
  readonly found: Method<Proposal, Standing>;
  /** Unlike `facts`, it tells nothing about the caller's release. */
  readonly begun: Method<null, Begun>;
  /** What the peer knows of its own groups and replicas. */
  readonly reports: Method<null, GroupReport[]>;
  /** Makes the peer ask all nodes. */
  readonly status: Method<null, StackStatus>;
}

export function methodsOf(app: string): Methods {
  const method = <Request, Response>(name: string): Method<Request, Response> => ({
    name: `${app}/${name}`,
    request: jsonCodec<Request>(),
    response: jsonCodec<Response>(),
  });
  return {
    roster: method("Roster"),
    admit: method("Admit"),
    remove: method("Remove"),
    drop: method("Drop"),
    compare: method("Compare"),
    facts: method("Facts"),
    found: method("Found"),
    begun: method("BegunGroups"),
    reports: method("GroupReports"),
    status: method("StackStatus"),
  };
}

/** For calls that a running peer answers at once. */
export const quickCall = { retryMs: 500, timeoutMs: 2_000 } as const;
