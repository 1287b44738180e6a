import { errorText } from "@coterie/node-kit";
import { ChangeWaiter } from "@coterie/service-kit/internal";
import { ConnectionKeys, disconnectMethod, type StoredConnection } from "../core/connections.ts";
import { isNamed } from "../core/error-names.ts";
import { decode } from "../core/values/json.ts";
import type { Objects } from "../definition.ts";
import type { Parts } from "./parts.ts";
import type { Registry } from "./placement/registry.ts";

const attemptsMax = 3;
const retryMs = 1_000;
const checkEveryMs = 1_000;
const pageSize = 100;

export interface Ended extends Pick<StoredConnection, "name" | "caller"> {
  readonly type: string;
  readonly id: string;
}

/**
 * Runs `onDisconnect`, and removes the connection's key. A hook that keeps throwing is given up, so that keys cannot pile up.
 * Resolves with false if the key may still exist, and the caller must try again later.
 */
export async function disconnect(
  objects: Objects,
  { type, name, id, caller }: Ended,
  signal: AbortSignal,
  report: (error: unknown) => void,
): Promise<boolean> {
  const { clock } = objects.host;
  for (let attempt = 1; attempt <= attemptsMax + 1; attempt++) {
    try {
      const args = [id, attempt <= attemptsMax];
      await objects.call(type, name, disconnectMethod, args, { caller: decode(caller), signal });
      return true;
    } catch (error) {
      if (signal.aborted || isNamed(error, "BusyError", "StoppedError")) return false;
      report(error);
      if (isNamed(error, "TimeoutError", "ObjectVersionError")) return false;
    }
    if (attempt < attemptsMax) await new ChangeWaiter(clock).next([signal], clock.now() + attempt * retryMs);
  }
  return false;
}

/** Ends the connections of gateways whose lease has ended. Each gateway falls to one node, as an object does. Never rejects. */
export async function endLostConnections(parts: Parts, registry: Registry, type: string): Promise<void> {
  const { host, store, options, stopped: signal } = parts;
  const { version } = parts.types.get(type)!;
  const keys = new ConnectionKeys(options.prefix, type);
  const ending = new Set<string>();
  const end = async (gateway: string, revision: number): Promise<void> => {
    const key = keys.gateway(gateway);
    if (await endAll(parts, type, keys, gateway))
      await store.txn({ if: [[key, "revision", "=", revision]], do: [{ delete: key }] }, { signal });
  };
  const check = async (): Promise<void> => {
    const found = new Map<string, number>();
    for await (const { key, revision } of store.entries({ prefix: keys.gateways }, { signal }))
      found.set(key, revision);
    for (const [key, revision] of found) {
      const gateway = key.slice(keys.gateways.length);
      if (gateway.includes("/") || found.has(keys.alive(gateway))) continue;
      if (ending.has(gateway) || !registry.isHome(type, gateway, version)) continue;
      ending.add(gateway);
      void end(gateway, revision)
        .catch(() => {})
        .then(() => ending.delete(gateway));
    }
  };
  while (!signal.aborted) {
    // While the store is unavailable, the keys stay, and a later check finds them.
    if (!registry.pause.isOn) await check().catch(() => {});
    await new ChangeWaiter(host.clock).next([signal], host.clock.now() + checkEveryMs);
  }
}

/** Resolves with whether all connections of the gateway have ended. */
async function endAll(parts: Parts, type: string, keys: ConnectionKeys, gateway: string): Promise<boolean> {
  const { store, objects, warn, stopped: signal } = parts;
  let page = await store.range({ prefix: keys.connection(`${gateway}.`) }, { limit: pageSize, signal });
  for (let haveEnded = true; ;) {
    const results = page.entries.map(({ key, value }) => {
      const { name, caller }: StoredConnection = JSON.parse(value);
      const id = key.slice(keys.connection("").length);
      return disconnect(objects, { type, name, id, caller }, signal, (error) =>
        warn(
          `onDisconnect of ${type}`,
          `onDisconnect of ${type}/${name} failed: ${errorText(error, "stack")}`,
        ),
      );
    });
    if ((await Promise.all(results)).includes(false)) haveEnded = false;
    if (page.rest === null) return haveEnded;
    page = await store.range(page.rest, { limit: pageSize, signal });
  }
}
