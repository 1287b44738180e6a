import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { cp } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { adoptFolder } from "@coterie/host";
import { freePorts, temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { createKey, createWitness, verifierOf, verifyReceipt } from "../../src/index.ts";
import type { Call, MemberSettings } from "../programs/member.ts";

const ids = ["a", "b", "c"];
const entryCount = 1_000;

interface Reply {
  readonly number?: number;
  readonly value?: unknown;
  readonly error?: string;
  readonly failure?: string;
}

class Member {
  readonly #child: ChildProcess;
  readonly #ready: Promise<unknown>;
  readonly #exited: Promise<unknown>;
  readonly #calls: PromiseWithResolvers<unknown>[] = [];
  isKilled = false;
  /** The error with which the host has stopped. */
  failure: string | undefined;

  constructor(settings: MemberSettings) {
    this.#child = fork(new URL("../programs/member.ts", import.meta.url), [JSON.stringify(settings)]);
    this.#exited = once(this.#child, "exit");
    this.#ready = once(this.#child, "message");
    this.#child.on("message", ({ number, value, error, failure }: Reply) => {
      this.failure ??= failure;
      if (number === undefined) return;
      if (error === undefined) this.#calls[number]!.resolve(value);
      else this.#calls[number]!.reject(new Error(error));
    });
  }

  call<Value>(call: Call): Promise<Value> {
    const reply = Promise.withResolvers<unknown>();
    const number = this.#calls.push(reply) - 1;
    const fail = (): void => reply.reject(new Error("The member's process has ended."));
    void this.#ready.then(() => this.#child.send({ number, call }, (error) => error && fail()));
    void this.#exited.then(fail);
    return reply.promise as Promise<Value>;
  }

  async kill(): Promise<void> {
    this.isKilled = true;
    this.#child.kill("SIGKILL");
    await this.#exited;
  }
}

test("three processes with a witness append 1,000 entries through a kill, and forks are caught", async (t) => {
  t.timeout(600_000);
  const folder = temporaryFolder(t);
  const key = createKey("example.com/audit");
  const log = verifierOf(key);
  const witnessKey = createKey("witness.example", "cosignature");
  await using witness = await createWitness(join(folder, "witness"), { key: witnessKey, logs: [log] });
  let conflicts = 0;
  await using server = createServer(async (request, response) => {
    // A killed member can leave its request incomplete.
    const { status, body } = await witness.addCheckpoint(await text(request).catch(() => ""));
    if (status === 409) conflicts++;
    response.writeHead(status).end(body);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const witnessUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}/add-checkpoint`;
  const ports = await freePorts(ids.length);
  const peers = Object.fromEntries(ids.map((id, i) => [id, `tcp://127.0.0.1:${ports[i]}`]));

  const members = new Map<string, Member>();
  const start = (group: string, id: string): void => {
    members.set(id, new Member({ id, directory: join(folder, group, id), peers, key, witnessUrl }));
  };
  const killAll = async (): Promise<void> => {
    for (const member of members.values()) await member.kill();
  };
  await using _ = { [Symbol.asyncDispose]: killAll };
  const failures = (): string[] => [...members.values()].flatMap(({ failure }) => failure ?? []);
  for (const id of ids) start("original", id);

  /** Repeats a call only if its member was killed. Any other error fails the test. */
  async function call<Value>(id: string, request: Call): Promise<Value> {
    const member = members.get(id)!;
    try {
      return await member.call<Value>(request);
    } catch (error) {
      if (!member.isKilled) throw error;
      await until(() => members.get(id) !== member);
      return call(id, request);
    }
  }

  const proven = new Set<number>();
  let started = 0;
  async function write(id: string): Promise<void> {
    while (started < entryCount) {
      const entry = `entry ${started++} of ${id}`;
      const index = await call<number>(id, { op: "append", entries: [entry] });
      const receipt = await call<string>(id, { op: "receipt", index });
      proven.add(verifyReceipt(receipt, entry, { log, witnesses: [witness.verifier] }).index);
    }
  }
  async function restartLeader(): Promise<void> {
    await until(() => proven.size >= 300);
    const leader = (await call<string | null>("a", { op: "leader" })) ?? "a";
    await members.get(leader)!.kill();
    await until(() => proven.size >= 600);
    start("original", leader);
  }
  await Promise.all([...ids, ...ids].map(write).concat(restartLeader()));
  t.is(proven.size, entryCount);
  t.true(conflicts > 0, "the members have overtaken each other at the witness");
  t.deepEqual(failures(), []);
  t.log({ conflicts });

  await killAll();
  await cp(join(folder, "original"), join(folder, "restored"), { recursive: true });
  for (const id of ids) await adoptFolder(join(folder, "restored", id));
  for (const id of ids) start("original", id);
  const last = (await call<number>("a", { op: "append", entries: ["x", "y", "z"] })) + 2;
  for (const id of ids)
    verifyReceipt(await call(id, { op: "receipt", index: last }), "z", {
      log,
      witnesses: [witness.verifier],
    });
  t.deepEqual(failures(), []);
  const signed = await witness.latest("example.com/audit");

  for (const [group, count, message] of [
    ["restored", 1, /^LEDGER_FORKED: .* old copies were restored/],
    ["forged", last + 10, /^LEDGER_FORKED: .* they were changed/],
  ] as const) {
    await killAll();
    for (const id of ids) start(group, id);
    const index = await call<number>("a", { op: "append", entries: Array(count).fill("forged") });
    await t.throwsAsync(call("a", { op: "receipt", index }));
    await until(() => failures().length > 0);
    t.regex(failures()[0]!, message);
    t.is(await witness.latest("example.com/audit"), signed);
  }
});
