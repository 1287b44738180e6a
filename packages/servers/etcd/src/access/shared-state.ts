import { fromLatin1, toLatin1 } from "@coterie/store/internal/face";
import { type Accounts, noAccounts, type Permission, type User } from "./accounts.ts";

/** State that all members share, in addition to the keys. */
export interface Shared {
  readonly accounts: Accounts;
  /** The secret that signs tokens. */
  readonly seal: string;
  readonly members: ReadonlyMap<string, MemberRecord>;
  readonly alarms: readonly Alarm[];
  /** The id of the cluster. An initial member records it, because members that join later cannot derive it. */
  readonly clusterId?: string | undefined;
  /** The member or the `copy` command that is filling the store. */
  readonly importer?: string | undefined;
}

/** An active alarm. `member` is a member's id in etcd's API. */
export interface Alarm {
  readonly member: string;
  readonly type: "NOSPACE" | "CORRUPT";
}

/** The addresses that a member has announced, and the membership change that was requested for it. */
export interface MemberRecord {
  readonly clientUrls: readonly string[];
  readonly peerUrls: readonly string[];
  /** The requested membership change, which the leader carries out. Only old records have `restore`: a voter was demoted. */
  readonly wanted?: "voter" | "learner" | "gone" | "restore" | undefined;
  /** The member's name, if it differs from its node id. */
  readonly name?: string | undefined;
  /** Whether the member was added as a learner. It is listed as a learner until it votes. */
  readonly isLearner?: boolean | undefined;
  /** Whether `member update` has set `peerUrls`. They then take precedence over the addresses in flags. */
  readonly hasMoved?: boolean | undefined;
}

const nothingShared: Shared = { accounts: noAccounts, seal: "", members: new Map(), alarms: [] };

/** The stored format of the shared state. New fields may be added, but existing fields must keep their meaning. */
interface Stored {
  readonly isEnabled: boolean;
  readonly seal: string;
  readonly users: readonly (readonly [string, User])[];
  readonly roles: readonly (readonly [string, readonly Permission[]])[];
  readonly members: readonly (readonly [string, MemberRecord])[];
  readonly alarms?: readonly Alarm[];
  readonly importer?: string | undefined;
  readonly clusterId?: string | undefined;
}

export function encodeShared({ accounts, seal, members, alarms, clusterId, importer }: Shared): string {
  const { isEnabled, users, roles } = accounts;
  const stored: Stored = {
    isEnabled,
    seal,
    users: [...users],
    roles: [...roles],
    members: [...members],
    clusterId,
    alarms,
    importer,
  };
  return toLatin1(Buffer.from(JSON.stringify(stored)));
}

export function readShared(text: string): Shared {
  if (text === "") return nothingShared;
  const {
    isEnabled,
    seal,
    users,
    roles,
    members,
    alarms = [],
    importer,
    clusterId,
  } = JSON.parse(Buffer.from(fromLatin1(text)).toString()) as Stored;
  return {
    accounts: { isEnabled, users: new Map(users), roles: new Map(roles) },
    seal,
    members: new Map(members),
    alarms,
    ...(clusterId === undefined ? {} : { clusterId }),
    ...(importer === undefined ? {} : { importer }),
  };
}
