import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import * as wire from "../src/gen/etcd.ts";
import { Client } from "./support/client.ts";
import { startServer } from "./support/server.ts";

const bytes = (text: string): Uint8Array => Buffer.from(text);
const text = (data: Uint8Array | undefined): string => Buffer.from(data ?? []).toString();
const put = (client: Client, key: string, value: string, lease = "0") =>
  client.call("KV/Put", wire.PutRequest, wire.PutResponse, { key: bytes(key), value: bytes(value), lease });

test.serial("keys are deleted when their lease expires [slow]", async (t) => {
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
