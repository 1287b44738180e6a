// Panels for @coterie/console.
import { isUtf8 } from "node:buffer";
import type { Panel, PictureNode, Row } from "@coterie/console";
import type { Raft } from "@coterie/raft";
import type { Entry, Store } from "@coterie/store";
import {
  apiOf,
  fromLatin1,
  type LeaseId,
  leaseFields,
  leaseIdOf,
  type ServerApi,
  type StoreApi,
  toLatin1,
} from "@coterie/store/internal/face";
import { readShared } from "./access/shared-state.ts";

const bytesShown = 5_000;

/** Keys and values may be any bytes. */
function textOf(bytes: Uint8Array): string {
  const start = Buffer.from(bytes.subarray(0, bytesShown));
  return isUtf8(bytes) ? start.toString() : `0x${start.toString("hex")}`;
}

/** The form in which etcdctl shows leases. */
const leaseText = (id: LeaseId): string => id.toString(16).padStart(16, "0");

const warningOf = (api: StoreApi): string | undefined =>
  api.status().leader === null
    ? "The cluster has no leader, so this member's data may be out of date."
    : undefined;

/**
 * The panels of the store that `serveEtcd` serves: keys, leases and members. They ignore etcd's users and roles. Throws
 * `StoreOptionError` if the store has several groups.
 */
export function etcdPanels(store: Store): readonly Panel[] {
  const api = apiOf(store);
  return [keysPanel(store), leasesPanel(api), membersPanel(api)].map((panel) => ({
    ...panel,
    section: "etcd",
    rows: async (query) => ({ ...(await panel.rows(query)), warning: warningOf(api) }),
  }));
}

function keyRow(entry: Entry): Row {
  const { keyBytes, valueBytes, revision, version } = entry;
  const lease = entry.exactLease ?? entry.lease;
  const text = textOf(valueBytes);
  const owner =
    lease === 0 ? "" : { text: leaseText(lease), link: { panel: "etcd leases", search: leaseText(lease) } };
  return {
    id: toLatin1(keyBytes),
    revision,
    cells: [textOf(keyBytes), revision, version, owner, { text, as: "code" }],
    details: text.length > 40 ? text : undefined,
  };
}

function keysPanel(store: Store): Panel {
  return {
    title: "etcd keys",
    tab: "Keys",
    columns: ["key", "revision", "version", "lease", "value"],
    search: "Beginning of the key",
    async rows({ search, after, limit, signal }) {
      const keys = { prefix: search, from: fromLatin1(after && `${after}\0`) };
      const { entries, rest } = await store.range(keys, { limit, consistency: "stale", signal });
      const rows = entries.map(keyRow);
      return { rows, next: rest === null ? undefined : rows.at(-1)?.id };
    },
    nameOf: (id) => textOf(fromLatin1(id)),
    actions: [
      {
        label: "Delete",
        asksFirst: true,
        explanation: "Nothing is deleted if one of the keys has changed since you saw it.",
        async run(ids, signal, { revisions }) {
          const unchanged = ids.map(
            (id) => [fromLatin1(id), "revision", "=", revisions.get(id) ?? -1] as const,
          );
          const deletes = ids.map((id) => ({ delete: fromLatin1(id) }));
          const { succeeded } = await store.txn({ if: unchanged, do: deletes }, { signal });
          if (!succeeded) throw new Error("Nothing was deleted, because a key has changed since you saw it.");
          return ids.length === 1 ? "1 key was deleted." : `${ids.length} keys were deleted.`;
        },
      },
    ],
    async figures() {
      const { store_keys: keys = null, store_leases: leases = null } = store.metrics();
      return [
        { label: "Keys", value: keys },
        { label: "Leases", value: leases, link: { panel: "etcd leases" } },
        { label: "Revision", value: store.revision, isTotal: true },
      ];
    },
  };
}

function leasesPanel(api: ServerApi): Panel {
  const rowOf = ({ exactId: id }: { readonly exactId: LeaseId }): Row => {
    const { ttlMs, leftMs, keys } = api.lease(id)!;
    const names = [...keys].slice(0, 200).map((key) => textOf(fromLatin1(key)));
    return {
      id: String(id),
      cells: [leaseText(id), `${ttlMs / 1_000} s`, `${Math.floor(leftMs / 1_000)} s`, `${keys.size}`],
      details: names.join("\n") || undefined,
    };
  };
  return {
    title: "etcd leases",
    tab: "Leases",
    columns: ["lease", "TTL", "left", "keys"],
    search: "Id of a lease",
    rows: async ({ pageOf }) => pageOf(api.leases(), ({ exactId }) => leaseText(exactId), rowOf),
    nameOf: (id) => leaseText(leaseIdOf(id)),
    actions: [
      {
        label: "Revoke",
        asksFirst: true,
        explanation:
          "The lease's keys are deleted at once, so its locks are free even if the client still works.",
        async run(ids, signal) {
          let revoked = 0;
          for (const lease of ids.map(leaseIdOf).filter((id) => api.lease(id) !== undefined))
            if (
              (await api.propose({ type: "revoke", ...leaseFields(lease) }, { signal })).refused === undefined
            )
              revoked++;
          return revoked === 1 ? "1 lease was revoked." : `${revoked} leases were revoked.`;
        },
      },
    ],
  };
}

function membersPanel(api: StoreApi): Panel {
  const consensus =
    "addLearner" in api.log ? (api.log as unknown as Raft<never, never, never, never>) : undefined;
  const nodes = (): PictureNode[] => {
    const { id, leader } = api.status();
    const { voters = [id], learners = [] } = consensus?.status() ?? {};
    return [...voters, ...learners].sort().map((one) => {
      return { id: one, role: one === leader ? "leader" : voters.includes(one) ? "voter" : "spare" };
    });
  };
  return {
    title: "etcd members",
    tab: "Members",
    columns: ["member", "role", "client URLs", "peer URLs"],
    async rows() {
      const { members } = readShared(api.kept.text);
      const isLeading = api.status().leader === api.status().id;
      const rows = nodes().map(({ id, role }): Row => {
        const { clientUrls = [], peerUrls = [] } = members.get(id) ?? {};
        const text = role === "spare" ? "learner" : role;
        const badge = { text, as: "badge", tone: role === "leader" ? "lead" : undefined } as const;
        const actions = isLeading && role === "voter" ? ["Make leader"] : [];
        return { id, cells: [id, badge, clientUrls.join(", "), peerUrls.join(", ")], actions };
      });
      return { rows, summary: isLeading ? undefined : "The leader's console can hand over the leadership." };
    },
    actions: [
      {
        label: "Make leader",
        on: "row",
        async run([id], signal) {
          if (consensus === undefined)
            throw new Error("The log of this store has no leader that could change.");
          await consensus.transferLeadership(id!, { signal });
          return `${id} is the leader.`;
        },
      },
    ],
    problems: async () => [warningOf(api)].filter((text) => text !== undefined),
    picture: nodes,
  };
}
