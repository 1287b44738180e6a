import type { Census } from "./groups/census.ts";
import type { Founding } from "./groups/founding.ts";
import type { OldData } from "./groups/old-data.ts";
import type { OpenGroups } from "./groups/open-groups.ts";
import type { Link } from "./link.ts";
import type { Parts } from "./parts.ts";
import type { StoredRoster } from "./roster/roster.ts";

/** What one node's stack consists of. */
export interface Pieces {
  readonly link: Link;
  readonly roster: StoredRoster;
  readonly founding: Founding;
  readonly census: Census;
  readonly groups: OpenGroups;
  readonly oldData: OldData;
  readonly parts: Parts;
}
