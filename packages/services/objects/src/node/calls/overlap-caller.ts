import { ChangeWaiter } from "@coterie/service-kit/internal";
import { accepts, isInvalidInput, startAccepted } from "../../core/runtime.ts";
import { UnknownMethodError } from "../../errors.ts";
import { timeoutMsMax } from "../../options.ts";
import type { Parts } from "../parts.ts";
import { noMethodText } from "./call-errors.ts";
import { Caller } from "./caller.ts";

const pauseMs = 500;

/** During a deployment, a worker may refuse a call that this process's own code accepts. Such a call has had no effect. */
export class OverlapCaller extends Caller {
  readonly #parts: Parts;

  constructor(...args: ConstructorParameters<typeof Caller>) {
    super(...args);
    [this.#parts] = args;
  }

  override async call(
    ...[type, name, method, args, given, origin]: Parameters<Caller["call"]>
  ): Promise<unknown> {
    const { host, types, stopped, options: settings } = this.#parts;
    const began = host.clock.now();
    for (let options = given; ;) {
      try {
        return await super.call(type, name, method, args, options, origin);
      } catch (error) {
        if (!(error instanceof UnknownMethodError || isInvalidInput(error))) throw error;
        const own = types.get(type);
        const limitMs = Math.min(given?.timeoutMs ?? settings.timeoutMs, timeoutMsMax);
        const leftMs = (): number => Math.max(0, Math.floor(began + limitMs - host.clock.now()));
        if (method === "start" && isInvalidInput(error) && (await accepts(own?.workflow, args?.[0])))
          return super
            .call(type, name, startAccepted, args, { ...given, timeoutMs: leftMs() }, origin)
            .catch((other: unknown) => {
              throw other instanceof UnknownMethodError ? error : other;
            });
        const isMissing = error instanceof UnknownMethodError && error.message === noMethodText(type, method);
        // A method that waited would block its own object.
        if (!isMissing || !own?.methods.has(method) || own.workflow || origin || leftMs() < 2 * pauseMs)
          throw error;
        const signals = given?.signal ? [stopped, given.signal] : [stopped];
        await new ChangeWaiter(host.clock).next(signals, host.clock.now() + pauseMs);
        options = { ...given, timeoutMs: leftMs() };
      }
    }
  }
}
