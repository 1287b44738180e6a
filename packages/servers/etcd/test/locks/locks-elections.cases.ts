import { setTimeout as sleep } from "node:timers/promises";
import { needs } from "@coterie/test-support";
import test from "ava";
import * as wire from "../../src/gen/etcd.ts";
import { Client } from "../support/client.ts";
import { hasEtcd, Original } from "../support/original.ts";
import { startServer } from "../support/server.ts";

const bytes = (text: string): Uint8Array => Buffer.from(text);
const text = (data: Uint8Array | undefined): string => Buffer.from(data ?? []).toString();
const [first, second, third] = [0x1001, 0x1002, 0x1003];

/** The calls of the scenarios, with short texts for their responses. */
class Caller implements Disposable {
  readonly client: Client;

  constructor(address: string) {
    this.client = new Client(address);
  }

  async #say<Answer>(
    answer: Promise<{ response?: unknown; error?: string }>,
    say: (answer: Answer) => string,
  ) {
    const { response, error } = await answer;
    return error ?? say(response as Answer);
  }

  grant(ID: number) {
    return this.client.call("Lease/LeaseGrant", wire.LeaseGrantRequest, wire.LeaseGrantResponse, {
      TTL: 60,
      ID: String(ID),
    });
  }

  revoke(ID: number) {
    return this.client.call("Lease/LeaseRevoke", wire.LeaseRequest, wire.Acknowledged, { ID: String(ID) });
  }

  lock(name: string, lease: number): Promise<string> {
    const asked = { name: bytes(name), lease: String(lease) };
    return this.#say<wire.LockResponse>(
      this.client.call("Lock/Lock", wire.LockRequest, wire.LockResponse, asked),
      ({ key, header }) => `${text(key)} at ${header!.revision}`,
    );
  }

  unlock(key: string): Promise<string> {
    const asked = { key: bytes(key) };
    return this.#say<wire.Acknowledged>(
      this.client.call("Lock/Unlock", wire.UnlockRequest, wire.Acknowledged, asked),
      ({ header }) => `at ${header!.revision}`,
    );
  }

  async campaign(name: string, lease: number, value: string): Promise<wire.LeaderKey> {
    const asked = { name: bytes(name), lease: String(lease), value: bytes(value) };
    const { response, error } = await this.client.call(
      "Election/Campaign",
      wire.CampaignRequest,
      wire.CampaignResponse,
      asked,
    );
    if (error !== undefined) throw new Error(error);
    return (response as wire.CampaignResponse).leader!;
  }

  proclaim(leader: wire.LeaderKey | undefined, value: string): Promise<string> {
    const asked = { leader, value: bytes(value) };
    return this.#say<wire.Acknowledged>(
      this.client.call("Election/Proclaim", wire.ProclaimRequest, wire.Acknowledged, asked),
      ({ header }) => `at ${header!.revision}`,
    );
  }

  resign(leader: wire.LeaderKey): Promise<string> {
    return this.#say<wire.Acknowledged>(
      this.client.call("Election/Resign", wire.ResignRequest, wire.Acknowledged, { leader }),
      ({ header }) => `at ${header!.revision}`,
    );
  }

  leader(name: string): Promise<string> {
    return this.#say<wire.LeaderResponse>(
      this.client.call("Election/Leader", wire.LeaderRequest, wire.LeaderResponse, { name: bytes(name) }),
      ({ kv }) => `${text(kv!.key)} says ${text(kv!.value)}`,
    );
  }

  /** Waits until the queue has this many entries. */
  async waitForEntries(name: string, count: number): Promise<void> {
    for (;;) {
      const asked = { key: bytes(`${name}/`), rangeEnd: bytes(`${name}0`), countOnly: true };
      const { response } = await this.client.call("KV/Range", wire.RangeRequest, wire.RangeResponse, asked);
      if ((response as wire.RangeResponse).count === count) return;
      await sleep(5);
    }
  }

  [Symbol.dispose](): void {
    this.client[Symbol.dispose]();
  }
}

async function locks(address: string): Promise<string[]> {
  using caller = new Caller(address);
  const told: string[] = [];
  const tell = (who: string) => (what: string) => void told.push(`${who}: ${what}`);
  for (const lease of [first, second, third]) await caller.grant(lease);
  await caller.lock("jobs", first).then(tell("first"));
  await caller.lock("jobs", first).then(tell("first, again"));
  // The responses to this call and to the unlock may arrive in either order.
  const waiting = caller.lock("jobs", second);
  await caller.waitForEntries("jobs", 2);
  // A caller that cancels leaves the queue.
  const impatient = new Caller(address);
  void impatient.lock("jobs", third);
  await caller.waitForEntries("jobs", 3);
  impatient[Symbol.dispose]();
  await caller.waitForEntries("jobs", 2);
  await caller.unlock("jobs/1001").then(tell("unlocked"));
  await waiting.then(tell("second"));
  await caller.unlock("jobs/1001").then(tell("unlocked, again"));
  const next = caller.lock("jobs", third).then(tell("third"));
  await caller.waitForEntries("jobs", 2);
  await caller.revoke(second);
  await next;
  await caller.lock("jobs", 0x9999).then(tell("without a lease"));
  return told;
}

async function elections(address: string): Promise<string[]> {
  using caller = new Caller(address);
  const told: string[] = [];
  const tell = (who: string) => (what: string) => void told.push(`${who}: ${what}`);
  for (const lease of [first, second]) await caller.grant(lease);
  await caller.leader("boss").then(tell("no leader"));
  const observed = caller.client.openStream<wire.LeaderRequest, wire.LeaderResponse>(
    "Election/Observe",
    wire.LeaderRequest,
    wire.LeaderResponse,
  );
  observed.on("error", () => {});
  const leaders = observed[Symbol.asyncIterator]() as AsyncIterator<wire.LeaderResponse>;
  observed.write({ name: bytes("boss") });
  observed.end();
  const observe = async (): Promise<void> => {
    const { kv } = (await leaders.next()).value;
    tell("observed")(`${text(kv!.key)} says ${text(kv!.value)}`);
  };
  const leader = await caller.campaign("boss", first, "a");
  told.push(`${text(leader.name)} ${text(leader.key)} ${leader.rev} ${leader.lease}`);
  await observe();
  const waiting = caller.campaign("boss", second, "b");
  await caller.waitForEntries("boss", 2);
  await caller.proclaim(leader, "a2").then(tell("proclaimed"));
  await observe();
  await caller.leader("boss").then(tell("leader"));
  await caller.resign(leader).then(tell("resigned"));
  told.push(text((await waiting).key));
  await observe();
  await caller.proclaim(leader, "a3").then(tell("proclaimed too late"));
  await caller.proclaim(undefined, "a3").then(tell("proclaimed without a leader key"));
  observed.cancel();
  return told;
}

const expected = {
  locks: [
    "first: jobs/1001 at 2",
    "first, again: jobs/1001 at 2",
    "unlocked: at 6",
    "second: jobs/1002 at 6",
    "unlocked, again: at 6",
    "third: jobs/1003 at 8",
    "without a lease: 2 etcdserver: requested lease not found",
  ],
  elections: [
    "no leader: 2 election: no leader",
    "boss boss/1001 2 4097",
    "observed: boss/1001 says a",
    "proclaimed: at 4",
    "observed: boss/1001 says a2",
    "leader: boss/1001 says a2",
    "resigned: at 5",
    "boss/1002",
    "observed: boss/1002 says b",
    "proclaimed too late: 2 election: not leader",
    'proclaimed without a leader key: 2 "leader" field must be provided',
  ],
};

for (const [name, story] of Object.entries({ locks, elections })) {
  test.serial(`${name}: the server waits in the queue for its clients`, async (t) => {
    await using server = await startServer();
    t.deepEqual(await story(server.address), expected[name as keyof typeof expected]);
  });
  needs(
    "etcd",
    hasEtcd,
    test.serial,
  )(`${name}: etcd gives the same responses`, async (t) => {
    await using server = await Original.start();
    t.deepEqual(await story(server.address), expected[name as keyof typeof expected]);
  });
}
