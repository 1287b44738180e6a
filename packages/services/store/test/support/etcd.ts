import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "@coterie/test-support";

export const hasEtcd: boolean = spawnSync("etcd", ["--version"]).status === 0;

/** One etcd on loopback and in a temporary folder, asked by its JSON gateway. */
export class Etcd implements AsyncDisposable {
  readonly #folder: string;
  readonly #process: ChildProcess;
  readonly #url: string;

  private constructor(folder: string, url: string, peerUrl: string) {
    this.#folder = folder;
    this.#url = url;
    const options = {
      "data-dir": join(folder, "data"),
      "listen-client-urls": url,
      "advertise-client-urls": url,
      "listen-peer-urls": peerUrl,
      "initial-advertise-peer-urls": peerUrl,
      "initial-cluster": `default=${peerUrl}`,
      "log-level": "error",
    };
    const args = Object.entries(options).flatMap(([name, value]) => [`--${name}`, value]);
    this.#process = spawn("etcd", args, { stdio: "ignore" });
  }

  static async start(): Promise<Etcd> {
    const folder = await mkdtemp(join(tmpdir(), "etcd-"));
    const [url, peerUrl] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
    const etcd = new Etcd(folder, url, peerUrl);
    for (let tries = 0; ; tries++)
      try {
        await etcd.ask("kv/range", { key: "YQ==" });
        return etcd;
      } catch (error) {
        if (tries === 300) throw error;
        await sleep(100);
      }
  }

  /** Rejects with what etcd says is wrong. */
  async ask<Answer>(call: string, request: object): Promise<Answer> {
    const response = await fetch(`${this.#url}/v3/${call}`, {
      method: "POST",
      body: JSON.stringify(request),
    });
    const answer = (await response.json()) as Answer & { readonly error?: string };
    if (answer.error !== undefined) throw new Error(answer.error);
    return answer;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#process.kill();
    await once(this.#process, "exit");
    await rm(this.#folder, { recursive: true, force: true });
  }
}
