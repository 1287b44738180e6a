import { realpathSync } from "node:fs";
import { join, resolve } from "node:path";

// A path in one string would make every file an input of the cached tests. Only trials and benchmarks use this.
export const thisCheckout: string = resolve(import.meta.dirname, "..", "..", "..", "..", "..");

/** The checkout of an earlier release that `LAST_RELEASE` names, if any. See tools/e2e/upgrades/README.md. */
export const lastRelease: string | undefined = process.env.LAST_RELEASE
  ? realpathSync(resolve(thisCheckout, process.env.LAST_RELEASE))
  : undefined;

/** The command that runs programs/members.ts with a checkout's code. */
export const membersOf = (checkout: string): string[] => [
  process.execPath,
  "--conditions=@coterie/source",
  join(import.meta.dirname, "../programs/members.ts"),
  checkout,
];
