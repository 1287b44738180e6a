import { decorated } from "@coterie/node-kit/internal";
import { type OpenLog as OpenMember, openGroup } from "@coterie/service-kit/internal";
import type { Command, Result } from "../core/commands.ts";
import type { OpenLog } from "../options.ts";

/** Opens the log of a server in an ensemble with observers. An observer follows the voters and forwards writes to them. */
export function withObservers(open: OpenMember<Command, Result, null, null>, isObserver: boolean): OpenLog {
  return async (host, options) => {
    const { log, followers } = await openGroup(host, open, { ...options, votes: !isObserver });
    return decorated(log, {
      async [Symbol.asyncDispose]() {
        followers?.[Symbol.dispose]();
        await log[Symbol.asyncDispose]();
      },
    });
  };
}
