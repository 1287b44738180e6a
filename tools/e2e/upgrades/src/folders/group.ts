import assert from "node:assert/strict";
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePorts, until } from "@coterie/test-support";
import { folder, type Process, patienceMs, type Release, start } from "../trial.ts";
import type * as Member from "./member.ts";

export const ids = ["a", "b", "c"];
/** Several election timeouts, in which a group that may go on would do so. */
const waitMs = 8_000;
const program = new URL("member.ts", import.meta.url);

/** The processes and folders of a group, and the writes that it has acknowledged. */
export class Group implements AsyncDisposable {
  /** The position in the list that each acknowledged item has got. */
  acknowledged = new Map<string, number>();
  readonly addresses: Readonly<Record<string, string>>;
  readonly #protocol: Member.Protocol;
  readonly #label: string;
  readonly #running = new Map<string, Process<typeof Member>>();
  #items = 0;

  static async create(protocol: Member.Protocol, label: string): Promise<Group> {
    return new Group(protocol, label, await freePorts(ids.length));
  }

  private constructor(protocol: Member.Protocol, label: string, ports: readonly number[]) {
    this.#protocol = protocol;
    this.#label = label;
    this.addresses = Object.fromEntries(ids.map((id, i) => [id, `tcp://127.0.0.1:${ports[i]}`]));
  }

  node(id: string): Process<typeof Member> {
    return this.#running.get(id)!;
  }

  folderOf(id: string): string {
    return join(folder, this.#label, id);
  }

  /** By default, each start has the same voters and peers. */
  async start(release: Release, some = ids, changes: Partial<Member.Start> = {}): Promise<void> {
    const usual = { protocol: this.#protocol, addresses: this.addresses, voters: ids };
    await Promise.all(
      some.map(async (id) => {
        this.#running.set(id, await start<typeof Member>(release, program, `${this.#label}-${id}`));
        await this.node(id).call("open", { ...usual, id, directory: this.folderOf(id), ...changes });
      }),
    );
  }

  async kill(some = ids): Promise<void> {
    for (const id of some) {
      const node = this.#running.get(id);
      this.#running.delete(id);
      await node?.[Symbol.asyncDispose]();
    }
  }

  async ready(some = ids): Promise<void> {
    for (const id of some) await until(() => this.node(id).call("isReady"), patienceMs);
  }

  async empty(id: string): Promise<void> {
    await this.kill([id]);
    rmSync(this.folderOf(id), { recursive: true });
  }

  /** Stops the node, and copies its folder. */
  async backUp(id: string): Promise<void> {
    await this.kill([id]);
    cpSync(this.folderOf(id), `${this.folderOf(id)}.backup`, { recursive: true });
  }

  async restore(id: string): Promise<void> {
    await this.empty(id);
    cpSync(`${this.folderOf(id)}.backup`, this.folderOf(id), { recursive: true });
  }

  async write(id: string, count = 1, timeoutMs = patienceMs): Promise<void> {
    for (let i = 0; i < count; i++) {
      const item = `${id} ${++this.#items}`;
      this.acknowledged.set(item, (await this.node(id).call("append", item, timeoutMs)) - 1);
    }
  }

  /** Writes through each running node until the result is disposed of. A write may fail, or never be answered. */
  load(): AsyncDisposable {
    let isOver = false;
    const writers = ids.map(async (id) => {
      for (; !isOver; await sleep(20)) await this.write(id, 1, 2_000).catch(() => {});
    });
    return {
      async [Symbol.asyncDispose]() {
        isOver = true;
        await Promise.all(writers);
      },
    };
  }

  /** Checks that these nodes have each acknowledged item once, and in its place. Resolves with the list. */
  async check(some = ids): Promise<string[]> {
    const lists = await Promise.all(some.map((id) => this.node(id).call("read", patienceMs)));
    for (const list of lists) {
      for (const [item, at] of this.acknowledged) assert.equal(list[at], item);
      assert.equal(new Set(list).size, list.length, "An item was applied twice.");
    }
    return lists[0]!;
  }

  /** Checks that these nodes neither read nor write, and that the errors give this reason. */
  async checkWaiting(some: readonly string[], reason: RegExp): Promise<void> {
    const calls = some.flatMap((id) => [this.node(id).call("read", waitMs), this.write(id, 1, waitMs)]);
    await Promise.all(calls.map((call) => assert.rejects(call, reason)));
  }

  /** Checks that all three votes count, by writing without each node in turn. */
  async checkVotes(): Promise<void> {
    for (const id of ids) {
      await this.ready();
      await this.kill([id]);
      const others = ids.filter((other) => other !== id);
      await this.ready(others);
      await this.write(others[0]!);
      await this.start("today", [id]);
    }
    await this.check();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kill();
  }
}
