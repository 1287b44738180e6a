import { type Random, seededRandom } from "@coterie/host";
import { needs } from "@coterie/test-support";
import test from "ava";
import * as wire from "../../src/gen/etcd.ts";
import { Client } from "../support/client.ts";
import { hasEtcd, Original } from "../support/original.ts";
import { startServer } from "../support/server.ts";

const keys = ["a", "b", "b\0", "c", "\xff", ""];
const pick = <T>(random: Random, from: readonly T[]): T => from[random.between(0, from.length - 1)]!;
const bytes = (text: string): Uint8Array => Buffer.from(text, "latin1");

function keyRange(random: Random) {
  const key = pick(random, random.float() < 0.95 ? keys.slice(0, 5) : keys);
  const rangeEnd = random.float() < 0.6 ? "" : pick(random, ["\0", "b", "c", "d", "\xff"]);
  return { key: bytes(key), rangeEnd: bytes(rangeEnd) };
}

function rangeRequest(random: Random, latest: number): Partial<wire.RangeRequest> {
  const sometimes = (value: number): number => (random.float() < 0.2 ? value : 0);
  return {
    ...keyRange(random),
    limit: random.float() < 0.3 ? random.between(1, 3) : 0,
    revision: sometimes(random.between(1, latest + 2)),
    sortOrder: random.between(0, 2) as 0,
    sortTarget: random.between(0, 4) as 0,
    keysOnly: random.float() < 0.1,
    countOnly: random.float() < 0.1,
    minModRevision: sometimes(random.between(1, latest + 1)),
    maxCreateRevision: sometimes(random.between(1, latest + 1)),
  };
}

const putRequest = (random: Random): Partial<wire.PutRequest> => ({
  key: bytes(pick(random, random.float() < 0.95 ? keys.slice(0, 5) : keys)),
  value: random.float() < 0.9 ? bytes(pick(random, ["", "x", "yy"])) : new Uint8Array(0),
  lease: random.float() < 0.03 ? "12345" : "0",
  prevKv: random.float() < 0.5,
  ignoreValue: random.float() < 0.05,
  ignoreLease: random.float() < 0.05,
});

const deleteRequest = (random: Random): Partial<wire.DeleteRangeRequest> => ({
  ...keyRange(random),
  prevKv: random.float() < 0.5,
});

function compare(random: Random, latest: number): wire.Compare {
  const target = random.between(0, 3) as 0 | 1 | 2 | 3;
  const number = target === 0 ? random.between(0, 3) : random.between(Math.max(0, latest - 20), latest);
  const unions = [
    { $case: "version", value: number },
    { $case: "createRevision", value: number },
    { $case: "modRevision", value: number },
    { $case: "value", value: bytes(pick(random, ["", "x"])) },
  ] as const;
  return { result: random.between(0, 3) as 0, target, ...keyRange(random), targetUnion: unions[target] };
}

function transaction(random: Random, latest: number, depth: number): wire.TxnRequest {
  return {
    compare: Array.from({ length: random.between(0, 2) }, () => compare(random, latest)),
    success: requests(random, latest, depth),
    failure: requests(random, latest, depth),
  };
}

function requests(random: Random, latest: number, depth: number = 2): wire.RequestOp[] {
  return Array.from({ length: random.between(0, 3) }, (): wire.RequestOp => {
    if (depth > 0 && random.float() < 0.1)
      return { request: { $case: "requestTxn", value: transaction(random, latest, depth - 1) } };
    const choice = random.between(0, 2);
    if (choice === 0)
      return {
        request: {
          $case: "requestRange",
          value: whole(wire.RangeRequest, rangeRequest(random, latest)),
        },
      };
    if (choice === 1) {
      const put = { ...putRequest(random), lease: "0" };
      const isOuter = depth === 2;
      const ignoreValue = isOuter && random.float() < 0.1;
      const ignoreLease = isOuter && random.float() < 0.1;
      const value = whole(wire.PutRequest, { ...put, ignoreValue, ignoreLease });
      return { request: { $case: "requestPut", value } };
    }
    const value = whole(wire.DeleteRangeRequest, deleteRequest(random));
    return { request: { $case: "requestDeleteRange", value } };
  });
}

/** Fills missing fields with their default values. */
function whole<T>(codec: { decode(bytes: Uint8Array): T }, part: Partial<T>): T {
  return { ...codec.decode(new Uint8Array(0)), ...part };
}

/** The response without server ids and terms. */
function plain(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString("latin1");
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([name]) => !["clusterId", "memberId", "raftTerm"].includes(name))
      .map(([name, inner]) => [name, plain(inner)]),
  );
}

const run = needs("etcd", hasEtcd, test.serial);

run("hundreds of random requests get the same responses as from etcd, including errors [slow]", async (t) => {
  await using original = await Original.start();
  await using server = await startServer();
  using ours = new Client(server.address);
  using theirs = new Client(original.address);
  const random = seededRandom(process.env.COTERIE_SEED ?? 1);
  const count = Number(process.env.COTERIE_OPERATIONS ?? 400);
  let latest = 1;
  for (let i = 0; i < count; i++) {
    const both = async <In, Out>(
      path: string,
      asked: Parameters<Client["call"]>[1] & { decode(bytes: Uint8Array): In },
      answered: { decode(bytes: Uint8Array): Out },
      request: Partial<In>,
    ): Promise<void> => {
      const all = whole(asked, request);
      const [mine, its] = await Promise.all(
        [ours, theirs].map((client) => client.call(path, asked, answered, all as object)),
      );
      const about = `${i}: ${path} ${JSON.stringify(plain(all))}`;
      t.is(JSON.stringify(plain(mine)), JSON.stringify(plain(its)), about);
      const { header } = (mine!.response ?? {}) as { header?: wire.ResponseHeader };
      latest = header?.revision ?? latest;
    };
    const choice = random.float();
    if (choice < 0.25)
      await both("KV/Range", wire.RangeRequest, wire.RangeResponse, rangeRequest(random, latest));
    else if (choice < 0.5) await both("KV/Put", wire.PutRequest, wire.PutResponse, putRequest(random));
    else if (choice < 0.65)
      await both("KV/DeleteRange", wire.DeleteRangeRequest, wire.DeleteRangeResponse, deleteRequest(random));
    else if (choice < 0.98)
      await both("KV/Txn", wire.TxnRequest, wire.TxnResponse, transaction(random, latest, 2));
    else
      await both("KV/Compact", wire.CompactionRequest, wire.Acknowledged, {
        revision: random.between(1, latest + 1),
      });
  }
});
