import { OptionError } from "@coterie/options";
import type { HandlerCall, Middleware } from "./handler-call.ts";

/** Throws `OptionError`. */
export function checkMiddleware(list: readonly Middleware[] | undefined): void {
  if (list !== undefined && !(Array.isArray(list) && [...list].every((one) => typeof one === "function")))
    throw new OptionError("middleware must be a list of functions, such as [(call, next) => next()].");
}

/** The application's middleware. The first is the outermost. */
export class MiddlewareChain {
  readonly #list: readonly Middleware[];
  readonly #warn: (text: string) => void;
  readonly #warned: Set<string> = new Set();

  constructor(list: readonly Middleware[], warn: (text: string) => void) {
    this.#list = [...list];
    this.#warn = warn;
  }

  /** A handler postpones by throwing. That is no failure, so the middleware does not see the error. */
  async run(
    call: HandlerCall,
    handler: () => unknown,
    isPostponed?: (error: unknown) => boolean,
  ): Promise<unknown> {
    let postponement: { readonly error: unknown } | undefined;
    const result = await this.#runFrom(0, call, async () => {
      try {
        return await handler();
      } catch (error) {
        if (!isPostponed?.(error)) throw error;
        postponement = { error };
        return undefined;
      }
    });
    if (postponement) throw postponement.error;
    return result;
  }

  async #runFrom(index: number, call: HandlerCall, handler: () => Promise<unknown>): Promise<unknown> {
    const middleware = this.#list[index];
    if (middleware === undefined) return handler();
    let inner: Promise<unknown> | undefined;
    let innerEnded: Promise<unknown> | undefined;
    let hasEnded = false;
    const skipped = (): Error =>
      new OptionError(
        `middleware[${index}] has ended without calling next, so the handler of ${call.name} has not run. Await next(), or throw to refuse the call.`,
      );
    const next = (): Promise<unknown> => {
      if (inner) this.#warnOnce(`middleware[${index}] has called next twice. The handler runs only once.`);
      inner ??= hasEnded ? Promise.reject(skipped()) : this.#runFrom(index + 1, call, handler);
      innerEnded ??= inner.catch(() => {});
      return inner;
    };
    let returned: unknown;
    try {
      returned = await middleware(call, next);
    } finally {
      hasEnded = true;
      // Also after an error, because a retry must not overlap with a handler that still runs.
      await innerEnded;
    }
    if (inner === undefined) throw skipped();
    const result = await inner;
    if (returned !== undefined && !Object.is(returned, result))
      this.#warnOnce(
        `middleware[${index}] has returned a value of its own. Only the handler's result counts.`,
      );
    return result;
  }

  #warnOnce(text: string): void {
    if (!this.#warned.has(text)) this.#warn(text);
    this.#warned.add(text);
  }
}
