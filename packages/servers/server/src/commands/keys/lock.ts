import { addAbortListener } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { StoreClient } from "../../client/client.ts";
import { gatewayToken } from "../../client/gateway.ts";
import { gatewayPath, isGateway } from "../../client/http.ts";
import { ClusterUnreachableError, RequestRefusedError } from "../../errors.ts";
import { aborted } from "../../terminal.ts";
import { runLocked } from "./locked-program.ts";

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
  for (let renewed = performance.now(); ;) {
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

/** Runs the program, or waits for Ctrl-C. Resolves with the exit code. */
async function whileHeld(
  name: string,
  token: number,
  lost: AbortSignal,
  options: LockOptions,
): Promise<number> {
  const { command, say, signal } = options;
  if (command.length > 0) return runLocked(command, token, signal, lost);
  say(`${name} is held, with the token ${token}, until Ctrl-C`);
  await aborted(AbortSignal.any([signal, lost]));
  return 0;
}

/** One node of a console holds the lock for this process, so the lock ends with that node. */
async function lockThroughConsole(name: string, options: LockOptions): Promise<number> {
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
  try {
    const code = await whileHeld(name, token, lost.signal, options);
    return lost.signal.aborted ? 1 : code;
  } finally {
    done.abort();
    const reason = await renewing;
    const client = clientOf(silenceMs / 2);
    if (reason === undefined) await client.ask(own, { method: "DELETE" }, true).catch(() => {});
    else options.say(`${name} was lost: ${reason}`);
  }
}

/** The lock belongs to this process, so it outlasts any one node. */
async function lockAsClient(name: string, options: LockOptions): Promise<number> {
  const { nodes, now, say, signal } = options;
  const { openCluster } = await import("@coterie/cluster");
  const tell = (_: object, text: string): void => say(text);
  const cluster = await openCluster({
    url: nodes.map((node) => node.slice(0, -gatewayPath.length)),
    // The client reads the variables by itself, and so notices a new token in COTERIE_TOKEN_FILE.
    token: options.token === gatewayToken() ? undefined : options.token,
    logger: { info() {}, warn: tell, error: tell },
    signal,
  });
  const waiting = new AbortController();
  const interrupt = addAbortListener(signal, () => waiting.abort(signal.reason));
  try {
    return await (await cluster.coordination({ signal })).withLock(
      name,
      ({ token, signal: lost }) => {
        interrupt[Symbol.dispose]();
        return whileHeld(name, token, lost, options);
      },
      { signal: waiting.signal, timeoutMs: now ? 0 : Number.POSITIVE_INFINITY },
    );
  } finally {
    await cluster.close();
  }
}

/**
 * Runs a program while holding a lock. Resolves with the program's exit code. If the lock was lost, resolves with 1 or throws.
 * The environment variable `COTERIE_FENCING_TOKEN` has the lock's fencing token, which is greater than every earlier holder's token.
 */
export function lock(name: string, options: LockOptions): Promise<number> {
  return options.nodes.every(isGateway) ? lockAsClient(name, options) : lockThroughConsole(name, options);
}
