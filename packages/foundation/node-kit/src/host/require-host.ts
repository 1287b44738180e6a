import { OptionError } from "@coterie/options";
import type { Host } from "./host.ts";

/**
 * Throws `OptionError` if the first argument of `call` cannot be a host. A program may pass only the parts that the call uses.
 */
export function requireHost(call: string, host: Partial<Host>): void {
  if (host?.clock !== undefined || host?.transport !== undefined || host?.disk !== undefined) return;
  throw new OptionError(
    typeof (host as Partial<PromiseLike<Host>>)?.then === "function"
      ? `${call} got a promise instead of a host. Write: const host = await createHost(options).`
      : `${call} takes a host as its first argument. Create one with await createHost(options).`,
  );
}
