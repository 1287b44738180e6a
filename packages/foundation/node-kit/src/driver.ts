import type { Cancel, Channel } from "@coterie/ports";
import { withoutContext } from "#context";
import type { Core, Effect, Persist, Send } from "./core.ts";
import { errorText, StoppedError } from "./errors.ts";
import type { Host } from "./host/host.ts";
import type { MetricsDescription, MetricsSource } from "./monitoring/metrics.ts";
import { Alarm } from "./time/alarm.ts";
import { onAbort } from "./time/on-abort.ts";
import { isError } from "./values/value-kind.ts";

/** A deadline within this many milliseconds gets a timer of its own, which is cancelled when the deadline is postponed. */
const soonMs = 1;

const resolved: Promise<void> = Promise.resolve();

/** The members of a host that a driver uses. */
export type DrivingHost = Pick<Host, "clock" | "failed" | "fail" | "reach"> & Partial<Pick<Host, "measure">>;

export interface DriverParts<Message, Record, Own extends { readonly type: string }> {
  /** Names the crash points: `<name>:before-send`, `:after-send`, `:before-persist`, `:after-persist`. */
  readonly name: string;
  readonly core: Core<Message, Record, Own>;
  readonly channel: Channel<Message>;
  /** Writes records durably, in order. Calls complete in the order they were made; none is retried. */
  readonly persist: (records: readonly Record[]) => Promise<void>;
  /** Carries out the protocol's own effects. */
  readonly perform: (effect: Own) => void;
  /** Counters and gauges of the node, which `host.metrics()` returns prefixed with `name`. Default: none. */
  readonly metrics?: MetricsSource;
  /** How `prometheusMetrics` shows `metrics`. Default: without types and labels. */
  readonly description?: MetricsDescription;
  /** Called once, when the driver is disposed of or the host fails, with the error for callers that are still waiting. */
  readonly stopped?: (error: StoppedError) => void;
}

export interface Driver extends Disposable {
  /** Call this after changing the core directly: its effects are carried out at the end of this turn. */
  touch(): void;
  /** Throws `StoppedError` once the node has stopped. */
  demandRunning(): void;
}

/**
 * Runs a core on a host. The core is drained once at the end of each turn of the event loop, so that all inputs of the turn
 * share messages and disk writes. If the core throws an error or a disk write fails, the host fails, and no further effects are
 * carried out.
 */
export function drive<Message, Record, Own extends { readonly type: string }>(
  host: DrivingHost,
  parts: DriverParts<Message, Record, Own>,
): Driver {
  return new CoreDriver(host, parts);
}

class CoreDriver<Message, Record, Own extends { readonly type: string }> implements Driver {
  readonly #host: DrivingHost;
  readonly #parts: DriverParts<Message, Record, Own>;
  readonly #points: Readonly<{
    [Point in "beforeSend" | "afterSend" | "beforePersist" | "afterPersist"]: string;
  }>;
  #touched = false;
  /** Whether effects are being carried out. Inputs that they give to the core are drained afterwards. */
  #pumping = false;
  #stopped = false;
  readonly #alarm: Alarm;
  readonly #soon: Alarm;
  readonly #ignoreFailure: Cancel;
  readonly #unmeasure: (() => void) | undefined;

  constructor(host: DrivingHost, parts: DriverParts<Message, Record, Own>) {
    this.#host = host;
    this.#parts = parts;
    const { name } = parts;
    this.#points = {
      beforeSend: `${name}:before-send`,
      afterSend: `${name}:after-send`,
      beforePersist: `${name}:before-persist`,
      afterPersist: `${name}:after-persist`,
    };
    this.#alarm = new Alarm(host.clock, this.#wake);
    this.#soon = new Alarm(host.clock, this.#wake);
    this.#unmeasure = parts.metrics && host.measure?.(parts.name, parts.metrics, parts.description);
    this.#ignoreFailure = onAbort(host.failed, this.#stop);
    if (host.failed.aborted) this.#stop();
    parts.channel.receive((from, message) => {
      if (this.#stopped) return;
      this.#guard(() => parts.core.receive(from, message, host.clock.now()));
      this.touch();
    });
    this.touch();
  }

  touch(): void {
    if (this.#touched || this.#stopped) return;
    this.#touched = true;
    // `queueMicrotask` would also create an async resource, which takes several times as long.
    if (!this.#pumping) void resolved.then(this.#pumpForAll);
  }

  demandRunning(): void {
    if (this.#stopped) throw this.#stoppedError();
  }

  #stoppedError(): StoppedError {
    return new StoppedError(undefined, { cause: this.#host.failed.reason, mayCommit: true });
  }

  /** One caller starts the turn, but the effects belong to all callers. */
  readonly #pumpForAll = (): void => withoutContext(this.#pump);

  readonly #pump = (): void => {
    if (this.#stopped) return;
    this.#pumping = true;
    this.#guard(() => {
      do {
        this.#touched = false;
        this.#carryOut(this.#parts.core.drain());
      } while (this.#touched);
      this.#arm();
    });
    this.#pumping = false;
  };

  /** The protocol's own effects may give the core new inputs; messages and writes do not. */
  #carryOut(effects: readonly Effect<Message, Record, Own>[]): void {
    for (const effect of effects) {
      if (this.#stopped) return;
      if (effect.type === "send") {
        const { to, message } = effect as Send<Message>;
        this.#host.reach(this.#points.beforeSend);
        this.#parts.channel.send(to, message);
        this.#host.reach(this.#points.afterSend);
      } else if (effect.type === "persist") this.#persist(effect as Persist<Message, Record, Own>);
      else {
        this.#parts.perform(effect as Own);
        this.touch();
      }
    }
  }

  #persist({ records, whenDurable }: Persist<Message, Record, Own>): void {
    this.#host.reach(this.#points.beforePersist);
    this.#parts.persist(records).then(
      () => {
        if (this.#stopped) return;
        this.#guard(() => {
          this.#host.reach(this.#points.afterPersist);
          this.#carryOut(whenDurable);
        });
        this.touch();
      },
      (error: unknown) => {
        if (!this.#stopped) this.#fail(error);
      },
    );
  }

  /**
   * Resets the main timer only for an earlier deadline. Deadlines are mostly postponed, and setting a timer is expensive. But a
   * core may set and drop a very near deadline for each write, and a needless wake-up for each would cost even more.
   */
  #arm(): void {
    const { deadline } = this.#parts.core;
    if (deadline > this.#soon.at) this.#soon.clear();
    if (deadline >= this.#alarm.at || deadline === this.#soon.at) return;
    const isSoon = deadline <= this.#host.clock.now() + soonMs;
    (isSoon ? this.#soon : this.#alarm).set(deadline);
  }

  readonly #wake = (now: number): void => {
    if (this.#stopped) return;
    if (now >= this.#parts.core.deadline) this.#guard(() => this.#parts.core.advance(now));
    this.touch();
  };

  #guard(step: () => void): void {
    try {
      step();
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    // Fails the host first, so that waiting callers get the reason.
    this.#host.fail(isError(error) ? error : new Error(errorText(error)));
    this.#stop();
  }

  readonly #stop = (): void => {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#alarm.clear();
    this.#soon.clear();
    withoutContext(() => this.#parts.stopped?.(this.#stoppedError()));
  };

  [Symbol.dispose](): void {
    this.#stop();
    this.#unmeasure?.();
    this.#ignoreFailure();
    this.#parts.channel[Symbol.dispose]();
  }
}
