// Services call the application's handlers only through this file. From the outside in, a call passes the context of running
// work, the test kit's watcher, the span, and the application's middleware.
import { asRunningWork } from "#context";
import type { Host } from "../host/host.ts";
import type { HandlerCall, Middleware } from "./handler-call.ts";
import { MiddlewareChain } from "./middleware.ts";
import type { Reloader } from "./reloader.ts";

/** The work of `withLock` is a part of its caller, so only the test kit sees it. */
export type WatchedCall = HandlerCall | { readonly kind: "lock"; readonly name: string };

/** Fetches work from outside the cluster with real I/O, which a test's clock must wait for. */
export interface Poller {
  readonly title: string;
  /** Whether this process has added work since the last `catchUp`. */
  hasNews(): boolean;
  /** Looks now. Resolves when there is nothing more to fetch, or fetching has failed. */
  catchUp(): Promise<void>;
}

/** All that is attached to the handlers of one host. */
export interface HandlerHook {
  readonly reloader?: Reloader;
  readonly pollers?: Set<Poller>;
  /** Calls `run`, and settles like it. */
  readonly watch?: (call: WatchedCall, run: () => unknown) => unknown;
  readonly middleware?: MiddlewareChain;
}

/** What a service tells the hook about a call. */
export interface CallParts {
  /** Called only if something is attached. Returns undefined for Coterie's own work. */
  readonly describe: () => HandlerCall | undefined;
  /** Is active in the middleware and in the handler. The service ends it, because only the service knows the outcome. */
  readonly span?: { run(act: () => unknown): unknown } | undefined;
  /** As in `asRunningWork`. */
  readonly share?: number;
  /** Whether the handler has thrown only to postpone its work. */
  readonly isPostponed?: (error: unknown) => boolean;
}

/** A property passes through `withHost`, and all copies of this package find it. */
const hookKey: unique symbol = Symbol.for("coterie.handlerHook.1");
type Hooked = Host & { [hookKey]?: HandlerHook };
const none: HandlerHook = {};

export const hookOf = (host: Host): HandlerHook => (host as Hooked)[hookKey] ?? none;

/** Replaces the given members of the host's hook. */
export function attachToHook(host: Host, members: HandlerHook): void {
  (host as Hooked)[hookKey] = { ...hookOf(host), ...members };
}

export function useMiddleware(host: Host, list: readonly Middleware[] | undefined): void {
  if (list?.length) attachToHook(host, { middleware: new MiddlewareChain(list, (text) => host.warn(text)) });
}

/** Returns or throws what the handler does. The result may become a promise if something is attached. */
export function runHandler(host: Host, parts: CallParts, handler: () => unknown): unknown {
  return beginWork(host, parts, () => callHandler(host, parts, handler));
}

/** The outer half of `runHandler`, for work that has more than its handler. A job also checks its input and sends its output. */
export function beginWork(host: Host, { describe, share }: CallParts, work: () => unknown): unknown {
  const { watch } = hookOf(host);
  const call = watch && describe();
  return asRunningWork(call ? () => watch(call, work) : work, share);
}

/** The inner half of `runHandler`, which keeps the caller's context. */
export function callHandler(
  host: Host,
  { describe, span, isPostponed }: CallParts,
  handler: () => unknown,
): unknown {
  const { middleware } = hookOf(host);
  const call = middleware && describe();
  const act = call ? () => middleware.run(call, handler, isPostponed) : handler;
  return span ? span.run(act) : act();
}

/**
 * Passes a failure that no handler has thrown through the middleware, which cannot change the outcome. Never rejects. Do not let
 * work wait for the result, because middleware may hang.
 */
export async function reportFailure(host: Host, parts: CallParts, error: unknown): Promise<void> {
  if (hookOf(host).middleware === undefined) return;
  try {
    const call = parts.describe();
    const describe = (): HandlerCall | undefined => call && Object.assign(call, { error });
    await asRunningWork(() => callHandler(host, { describe, span: parts.span }, () => Promise.reject(error)));
  } catch {
    // The service stores and logs the failure itself.
  }
}

const ownKey: unique symbol = Symbol.for("coterie.ownHandler");

/** Marks a consumer that is a part of another service. The queue calls it directly, and leaves the hook to that service. */
export function ownHandler<Message>(handler: (message: Message) => unknown): typeof handler {
  return Object.assign(handler, { [ownKey]: true });
}

export const isOwnHandler = (handler: object): boolean => ownKey in handler;
