// A test gets decorators of some services. The node itself uses the services as they are.

import { decorated } from "@coterie/node-kit/internal";
import type { Wait } from "@coterie/ports";
import type { ClusterHandle, ClusterServices } from "../cluster.ts";

type Decorators = {
  readonly [Name in keyof ClusterServices]?: (service: ClusterServices[Name]) => ClusterServices[Name];
};

/** Returns a handle that decorates each of these services once. */
export function withServices(cluster: ClusterHandle, decorators: Decorators): ClusterHandle {
  const openers = Object.entries(decorators).map(([name, decorate]) => {
    let result: unknown;
    const open = async (wait?: Wait): Promise<unknown> => {
      const service = await cluster[name as keyof Decorators](wait);
      result ??= decorate(service as never);
      return result;
    };
    return [name, open];
  });
  const services = async (names: readonly (keyof Decorators)[], wait?: Wait): Promise<unknown> => {
    const opened: Record<string, unknown> = { ...(await cluster.services(names, wait)) };
    for (const name of names) if (name in decorators) opened[name] = await handle[name](wait);
    return opened;
  };
  const handle: ClusterHandle = decorated(cluster, { ...Object.fromEntries(openers), services });
  return handle;
}

/** The caller gets the returned promise in place of `result`. */
export type CallWatcher = (method: string, args: unknown[], result: Promise<unknown>) => Promise<unknown>;

export function watchCalls<Service extends object>(
  service: Service,
  methods: readonly (keyof Service & string)[],
  watcher: CallWatcher,
): Service {
  const watched = methods.map((method) => [
    method,
    (...args: unknown[]) =>
      watcher(method, args, Reflect.apply(service[method] as () => Promise<unknown>, service, args)),
  ]);
  return decorated(service, Object.fromEntries(watched));
}
