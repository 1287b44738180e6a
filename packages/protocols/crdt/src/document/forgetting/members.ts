import { covers, type Version } from "../../sequence/version.ts";
import { joinOf } from "../version.ts";

/** The versions that the members have seen. History is discarded only when all members have seen it. */
export class Members {
  readonly #seen: Map<string, Version>;

  constructor(members: Iterable<string>) {
    this.#seen = new Map(Array.from(members, (member) => [member, new Map()]));
  }

  /** Records what a member has seen. If the replica is not a member, does nothing. */
  observe(member: string, version: Version): void {
    const known = this.#seen.get(member);
    if (known !== undefined) this.#seen.set(member, joinOf(known, version));
  }

  /** Clears all versions for a new epoch. */
  clear(): void {
    for (const member of this.#seen.keys()) this.#seen.set(member, new Map());
  }

  /** Whether all members are at exactly this version. */
  areAt(version: Version): boolean {
    return [...this.#seen.values()].every((seen) => covers(version, seen) && covers(seen, version));
  }
}
