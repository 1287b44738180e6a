import { spawn } from "node:child_process";
import { constants } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { StoreClient } from "../client/client.ts";
import { accessTokenVariable } from "../client/gateway.ts";
import { aborted } from "../command-line/terminal.ts";
import { ClusterUnreachableError, RequestRefusedError } from "../errors.ts";

interface Held {
  readonly holding: string;
  readonly token: number;
  readonly silenceMs: number;
}

export interface LockOptions {
  readonly nodes: readonly string[];
  /** The token for `authorize` of a console. Not the lock's fencing token. */
  readonly token?: string | undefined;
  /** A program and its arguments, to run while the lock is held. If empty, the lock is held until `signal` is aborted. */
  readonly command: readonly string[];
  /** Whether to fail at once when another client holds the lock. */
  readonly now?: boolean;
  readonly say: (text: string) => void;
  readonly signal: AbortSignal;
}

/** How long a node waits for the lock in one request. */
const askMs = 30_000;
const pauseMs = 200;

/** Tries one node after another until one acquires the lock. All later requests go to that node. */
async function acquire(
  path: string,
  { nodes, token, now, signal }: LockOptions,
): Promise<[node: string, Held]> {
  for (let asked = 0; ; asked++) {
    const node = nodes[asked % nodes.length]!;
    try {
      const client = new StoreClient([node], { token, timeoutMs: now ? 2_000 : 2 * askMs });
      return [node, await client.ask<Held>(path, { method: "PUT", signal }, true, "holding")];
    } catch (error) {
      signal.throwIfAborted();
      const isHeld = error instanceof RequestRefusedError && error.reason === "LOCK_HELD";
      const mayPass = error instanceof ClusterUnreachableError && asked + 1 < nodes.length;
      if (!(mayPass || (isHeld && !now))) throw error;
      await sleep(pauseMs, undefined, { signal });
    }
  }
}

/**
 * Renews the lock. If a renewal fails, resolves with the reason before another client can acquire the lock. A renewal also
 * fails if the node is disconnected or frozen, and does not respond in time.
 */
async function renew(
  clientOf: (timeoutMs: number) => StoreClient,
  path: string,
  silenceMs: number,
  over: AbortSignal,
): Promise<string | undefined> {
  for (let renewed = performance.now(); ; ) {
    await sleep(silenceMs / 5, undefined, { signal: over }).catch(() => {});
    const asked = performance.now();
    try {
      over.throwIfAborted();
      const client = clientOf(Math.max(1, Math.floor(renewed + silenceMs / 2 - asked)));
      await client.ask<Held>(path, { method: "PUT", signal: over }, true, "holding");
      renewed = asked;
    } catch (error) {
      return over.aborted ? undefined : (error as Error).message;
    }
  }
}

/** Runs the program. Resolves with its exit code as a shell reports it. */
function run([file = "", ...args]: readonly string[], token: number, over: AbortSignal): Promise<number> {
  return new Promise((resolve, reject) => {
    // Older programs read the fencing token from COTERIE_TOKEN, but a program that is a client needs its access token there.
    const older = accessTokenVariable() === undefined && { COTERIE_TOKEN: String(token) };
    const env = { ...process.env, ...older, COTERIE_FENCING_TOKEN: String(token) };
    const child = spawn(file, args, { stdio: "inherit", env });
    over.addEventListener("abort", () => child.kill(), { once: true });
    child.once("error", reject);
    child.once("close", (code, signal) => resolve(code ?? 128 + constants.signals[signal!]));
  });
}

/**
 * Runs a program while holding a lock. Resolves with the program's exit code, or with 1 when the lock was lost. The environment
 * variable `COTERIE_FENCING_TOKEN` has the lock's fencing token, which is greater than every earlier holder's token.
 */
export async function lock(name: string, options: LockOptions): Promise<number> {
  const { command, say, signal } = options;
  const path = `/locks/${encodeURIComponent(name)}`;
  const [node, { holding, token, silenceMs }] = await acquire(path, options);
  const own = `${path}?holding=${holding}`;
  const clientOf = (timeoutMs: number): StoreClient =>
    new StoreClient([node], { token: options.token, timeoutMs });
  const done = new AbortController();
  const lost = new AbortController();
  const renewing = renew(clientOf, own, silenceMs, done.signal).then((reason) => {
    if (reason !== undefined) lost.abort();
    return reason;
  });
  const over = AbortSignal.any([signal, lost.signal]);
  try {
    if (command.length > 0)
      return await run(command, token, over).then((code) => (lost.signal.aborted ? 1 : code));
    say(`${name} is held, with the token ${token}, until Ctrl-C`);
    await aborted(over);
    return lost.signal.aborted ? 1 : 0;
  } finally {
    done.abort();
    const reason = await renewing;
    const client = clientOf(silenceMs / 2);
    if (reason === undefined) await client.ask(own, { method: "DELETE" }, true).catch(() => {});
    else say(`${name} was lost: ${reason}`);
  }
}
