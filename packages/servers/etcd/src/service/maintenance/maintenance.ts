import { createHash } from "node:crypto";
import { crc32 } from "node:zlib";
import { sleep } from "@coterie/node-kit";
import type { Page } from "@coterie/store/internal/face";
import type { Calls } from "../../calls.ts";
import * as errors from "../../etcd-errors.ts";
import * as wire from "../../gen/etcd.ts";
import { etcdFile } from "../../snapshot/etcd-file.ts";
import { Spool } from "../../snapshot/spool.ts";
import { clusterVersion, version } from "../../version.ts";
import type { Backend, Caller } from "../backend.ts";
import { done } from "../kv/kv.ts";
import { type Members, memberIdOf } from "../members.ts";
import { addAlarms } from "./alarm-call.ts";
import { addImport } from "./importing.ts";

/** A response of a snapshot ends with the page that reaches this size. */
const blobBytes = 1 << 18;
/** The number of keys that are hashed before other tasks run. */
const keysAtOnce = 1_000;

/** Adds the calls of etcd's service Maintenance, except for MoveLeader. */
export function addMaintenance(calls: Calls, backend: Backend, members: Members): void {
  calls.unary("Maintenance/Status", wire.Empty, wire.StatusResponse, async (_, caller) => {
    await backend.authorize(caller, (rights) => rights.requireLogin());
    const { leader, commitIndex, appliedIndex } = backend.api.status();
    const size = backend.store.metrics().store_bytes ?? 0;
    return {
      header: backend.header(),
      version,
      dbSize: size,
      leader: leader === null ? "0" : memberIdOf(leader),
      raftIndex: commitIndex,
      raftTerm: members.term,
      raftAppliedIndex: appliedIndex,
      errors: [
        ...(leader === null ? ["etcdserver: no leader"] : []),
        ...backend.shared.alarms.map(({ member, type }) => `memberID:${member} alarm:${type} `),
      ],
      dbSizeInUse: size,
      isLearner: members.isLearner,
      storageVersion: clusterVersion,
      dbSizeQuota: backend.api.bytesMax,
      downgradeInfo: { enabled: false, targetVersion: "" },
    };
  });

  // Returns a hash of all keys at a revision. The hash is the same on all members.
  for (const call of ["HashKV", "Hash"])
    calls.unary(`Maintenance/${call}`, wire.HashKVRequest, wire.HashKVResponse, async (request, caller) => {
      await backend.authorize(caller, (rights) => rights.requireRoot());
      const { hash, revision } = await hashKeys(backend, Math.max(0, request.revision), caller);
      const { compacted } = backend.api;
      // etcd reports -1 until the first compaction.
      const compactRevision = compacted > 1 ? compacted : -1;
      return { header: backend.header(), hash, compactRevision, hashRevision: revision };
    });

  // Sends the keys with their history, the leases and the users as an etcd database file, followed by its checksum.
  calls.stream("Maintenance/Snapshot", wire.Empty, wire.SnapshotResponse, async (stream, caller) => {
    await backend.authorize(caller, (rights) => rights.requireRoot());
    const rest = (): Promise<void> => sleep(backend.host.clock, 0);
    await backend.catchUp();
    const { api } = backend;
    const leases = [...api.leases()].map(({ exactId }) => ({
      ID: String(exactId),
      TTL: Math.ceil(api.lease(exactId)!.ttlMs / 1_000),
    }));
    await using spool = new Spool(backend.host);
    const contents = { keys: api.snapshot(), leases, accounts: backend.shared.accounts };
    const { bytes, pages, revision } = await etcdFile(contents, spool, rest);
    const { signal } = stream;
    const digest = createHash("sha256");
    const header = backend.header(revision);
    let remainingBytes = bytes;
    const send = async (blob: Buffer): Promise<void> => {
      if (signal?.aborted) throw errors.canceled();
      digest.update(blob);
      remainingBytes -= blob.length;
      await stream.write({ header, remainingBytes, blob, version: clusterVersion });
      await rest();
    };
    const part: Buffer[] = [];
    let partBytes = 0;
    for (const page of pages) {
      part.push(page);
      partBytes += page.length;
      if (partBytes < blobBytes) continue;
      await send(Buffer.concat(part.splice(0)));
      partBytes = 0;
    }
    if (part.length > 0) await send(Buffer.concat(part.splice(0)));
    await stream.write({ header, remainingBytes: 0, blob: digest.digest(), version: clusterVersion });
  });

  addAlarms(calls, backend);
  addImport(calls, backend);

  // This server implements one version of etcd, so no version is a valid target.
  calls.unary("Maintenance/Downgrade", wire.DowngradeRequest, wire.Acknowledged, async (request, caller) => {
    await backend.authorize(caller, (rights) => rights.requireRoot());
    if (request.action === wire.DowngradeRequest_Action.CANCEL) throw errors.noDowngrade();
    throw /^\d+\.\d+(\.\d+)?$/.test(request.version) ? errors.downgradeTarget() : errors.downgradeFormat();
  });

  // The store needs no defragmentation.
  calls.unary("Maintenance/Defragment", wire.Empty, wire.Acknowledged, async (_, caller) => {
    await backend.authorize(caller, (rights) => rights.requireRoot());
    return { header: backend.header() };
  });
}

/** Hashes this member's keys at a revision, page by page. Revision 0 is the latest one. */
async function hashKeys(backend: Backend, wanted: number, caller: Caller) {
  const revision = wanted || backend.api.revision;
  let hash = 0;
  for (let from = ""; ; await sleep(backend.host.clock, 0)) {
    const get = { type: "get", keys: { from, to: null }, limit: keysAtOnce } as const;
    const query = { revision, if: [], do: [get], else: [] };
    const { answers } = done(await backend.read(query, true, caller, (rights) => rights.requireRoot()));
    const { entries, more } = answers[0] as Page;
    for (const { key, value, created, revision, version: count, lease } of entries)
      hash = crc32(Buffer.from([key, value, created, revision, count, lease].join("\0"), "latin1"), hash);
    if (!more) return { hash, revision };
    from = `${entries.at(-1)!.key}\0`;
  }
}
