// The script declares when calls may fail and effects may repeat. At all other times, the cluster is calm.
import type { NodeId } from "@coterie/host";
import type { Stage } from "@coterie/simulation";
import type { WindowName } from "./excuses.ts";

/** The default lease of locks, of jobs and of a client's objects. */
export const leaseMs = 10_000;

/** Several packages have classes of one name, and a client rebuilds its node's errors. */
const ofClass =
  (...names: string[]) =>
  (error: unknown): boolean =>
    names.includes((error as Error | undefined)?.name ?? "");

/** The classes with which a service refuses a call for lack of space. */
export const isRefusal: (error: unknown) => boolean = ofClass(
  ...["StoreLimitError", "QueueFullError", "ObjectLimitError", "DocumentsFullError"],
);

/** The other classes with which a fault may end a call. */
export const isFaultError: (error: unknown) => boolean = ofClass(
  ...["TimeoutError", "LockTimeoutError", "OutcomeUnknownError", "BusyError", "MembersBehindError"],
  ...["LeaseLostError", "LockLostError", "StaleTokenError", "StoppedError", "DiskError", "DiskFullError"],
);

/** Narrows a window to some machines or errors. A repeat has no error. */
type Scope = (id: NodeId, error?: Error) => boolean;

export class Windows {
  readonly #stage: Stage<unknown>;
  #all: { name: WindowName; scope: Scope; from: number; to: number }[] = [];

  constructor(stage: Stage<unknown>) {
    this.#stage = stage;
  }

  /** The window lasts until it is disposed. By default, it allows no refusal for lack of space. */
  open(name: WindowName, scope: Scope = (_, error) => !isRefusal(error)): Disposable {
    const { world } = this.#stage;
    const window = { name, scope, from: world.now, to: Number.POSITIVE_INFINITY };
    this.#all.push(window);
    return { [Symbol.dispose]: () => void Object.assign(window, { to: world.now }) };
  }

  /** Once all work has ended, no repeat is late any more. */
  forgetClosed(): void {
    this.#all = this.#all.filter(({ to }) => to === Number.POSITIVE_INFINITY);
  }

  /** Whether a call that ran between these times may fail, or an attempt may be repeated. Counts the exception. */
  allow(id: NodeId, error?: Error, from = this.#stage.world.now, to = this.#stage.world.now): boolean {
    const window = this.#all.find((one) => one.from <= to && from <= one.to && one.scope(id, error));
    if (window) this.#stage.except(`${error ? "failure" : "repeat"}-in-${window.name}`);
    return window !== undefined;
  }
}
