import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "@coterie/test-support";
import * as wire from "../../src/gen/etcd.ts";
import { Client } from "./client.ts";

export const hasEtcd = spawnSync("etcd", ["--version"]).status === 0;

/** etcd, on loopback, with its own folder. */
export class Original implements AsyncDisposable {
  readonly address: string;
  readonly #server: ChildProcess;
  readonly #directory: string;

  private constructor(address: string, server: ChildProcess, directory: string) {
    this.address = address;
    this.#server = server;
    this.#directory = directory;
  }

  static async start(restored?: string): Promise<Original> {
    const directory = restored ?? (await mkdtemp(join(tmpdir(), "etcd-")));
    const [port, peer] = await freePorts(2);
    const url = `http://127.0.0.1:${port}`;
    const peerUrl = `http://127.0.0.1:${peer}`;
    const args = [
      ["--data-dir", directory],
      ["--listen-client-urls", url],
      ["--advertise-client-urls", url],
      ["--listen-peer-urls", peerUrl],
      ["--initial-advertise-peer-urls", peerUrl],
      ["--initial-cluster", `default=${peerUrl}`],
      ["--bcrypt-cost", "4"],
      ["--heartbeat-interval", "20"],
      ["--election-timeout", "100"],
    ].flat();
    const original = new Original(`127.0.0.1:${port}`, spawn("etcd", args, { stdio: "ignore" }), directory);
    using client = new Client(original.address);
    for (let tries = 0; ; tries++) {
      const { error } = await client.call("KV/Range", wire.RangeRequest, wire.RangeResponse, {
        key: Buffer.from("a"),
      });
      if (error === undefined) return original;
      if (tries > 100) throw new Error(error);
      await sleep(100);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.kill();
    await once(this.#server, "exit");
    await rm(this.#directory, { recursive: true, force: true });
  }
}
