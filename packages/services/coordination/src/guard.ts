import { OptionError } from "@coterie/options";
import { StaleTokenError } from "./errors.ts";

/** Protects a resource: admits only the latest holder of its lock. */
export interface Guard {
  /** The latest admitted token. If the resource outlives the process, store the token with the resource. */
  readonly token: number;
  /**
   * Call this method with the holder's token before each access, including the first read. From then on, the guard rejects
   * earlier holders. Throws `StaleTokenError`.
   */
  admit(token: number): void;
}

/** Creates a guard. `latest` is the token that was admitted last. Default: none. */
export function createGuard(latest: number = 0): Guard {
  let seen = checked(latest);
  return {
    get token() {
      return seen;
    },
    admit(token) {
      if (checked(token) < seen) throw new StaleTokenError(token, seen);
      seen = token;
    },
  };
}

function checked(token: number): number {
  if (!Number.isSafeInteger(token) || token < 0)
    throw new OptionError(`A token must be a whole number from 0, not ${String(token)}.`);
  return token;
}
