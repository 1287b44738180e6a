import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import * as wire from "../src/gen/etcd.ts";
import { Client } from "./client.ts";
import { startServer } from "./server.ts";

const bytes = (text: string): Uint8Array => Buffer.from(text);
const text = (data: Uint8Array | undefined): string => Buffer.from(data ?? []).toString();
const put = (client: Client, key: string, value: string, lease = "0") =>
  client.call("KV/Put", wire.PutRequest, wire.PutResponse, { key: bytes(key), value: bytes(value), lease });

/** Reads the responses of a watch one by one. */
function watching(client: Client) {
  const stream = client.openStream<wire.WatchRequest, wire.WatchResponse>(
    "Watch/Watch",
    wire.WatchRequest,
    wire.WatchResponse,
  );
  stream.on("error", () => {});
  const told = stream[Symbol.asyncIterator]() as AsyncIterator<wire.WatchResponse>;
  return {
    create(request: Partial<wire.WatchCreateRequest>): void {
      const value = { ...wire.WatchCreateRequest.decode(new Uint8Array(0)), ...request };
      stream.write({ requestUnion: { $case: "createRequest", value } });
    },
    cancel(watchId: number): void {
      stream.write({ requestUnion: { $case: "cancelRequest", value: { watchId } } });
    },
    async next(): Promise<wire.WatchResponse> {
      return (await told.next()).value;
    },
    close: () => stream.cancel(),
  };
}

test.serial(
  "a watch can start at an old revision, sends one revision at a time, and can be cancelled",
  async (t) => {
    await using server = await startServer();
    using client = new Client(server.address);
    for (const value of ["1", "2", "3"]) await put(client, "a", value);
    const watch = watching(client);
    watch.create({ key: bytes("a"), startRevision: 3, prevKv: true });
    t.true((await watch.next()).created);
    for (const [value, before] of [
      ["2", "1"],
      ["3", "2"],
    ]) {
      const { events, header } = await watch.next();
      t.is(events.length, 1);
      t.is(text(events[0]!.kv!.value), value!);
      t.is(text(events[0]!.prevKv!.value), before!);
      t.is(header!.revision, events[0]!.kv!.modRevision);
    }
    watch.cancel(0);
    t.true((await watch.next()).canceled);
    await client.call("KV/Compact", wire.CompactionRequest, wire.Acknowledged, { revision: 4 });
    watch.create({ key: bytes("a"), startRevision: 2 });
    t.true((await watch.next()).created);
    const { canceled, compactRevision } = await watch.next();
    t.deepEqual([canceled, compactRevision], [true, 4]);
    watch.close();
  },
);

test.serial("keys are deleted when their lease expires", async (t) => {
  await using server = await startServer();
  using client = new Client(server.address);
  const grant = (ID: string, TTL = 60) =>
    client.call("Lease/LeaseGrant", wire.LeaseGrantRequest, wire.LeaseGrantResponse, { TTL, ID });
  const { ID } = (await grant("7587848390987654321")).response as wire.LeaseGrantResponse;
  t.is(ID, "7587848390987654321");
  t.is((await grant(ID)).error, "9 etcdserver: lease already exists");
  await put(client, "a", "x", ID);
  const asked = { ID, keys: true };
  const left = await client.call(
    "Lease/LeaseTimeToLive",
    wire.LeaseTimeToLiveRequest,
    wire.LeaseTimeToLiveResponse,
    asked,
  );
  const { grantedTTL, keys } = left.response as wire.LeaseTimeToLiveResponse;
  t.deepEqual([grantedTTL, keys.map(text)], [60, ["a"]]);
  await grant("5", 1);
  await put(client, "a", "x", "5");
  for (let count = 1; count > 0; await sleep(50)) {
    const { response } = await client.call("KV/Range", wire.RangeRequest, wire.RangeResponse, {
      key: bytes("a"),
    });
    ({ count } = response as wire.RangeResponse);
  }
  t.is((await put(client, "a", "x", "5")).error, "5 etcdserver: requested lease not found");
});
