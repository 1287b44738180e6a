import type { PlantedBug } from "@coterie/simulation";
import { shardBugs } from "./planted-shards.ts";

function bug(name: string, what: string, file: string, find: string, replace: string): PlantedBug {
  const source = new URL(`../src/${file}`, import.meta.url);
  return { name, what, file: source, find, replace, withinSeeds: 100, suite: "stack" };
}

export const planted: readonly PlantedBug[] = [
  bug(
    "replacement-founds",
    "lets a replaced folder act as the founder with its id",
    "groups/founding-rule.ts",
    "own.mark === mark",
    "true",
  ),
  bug(
    "claim-always-holds",
    "takes any answer as support for an empty folder's claim to be a founder",
    "roster/claim.ts",
    "id === host.id && noted === mark",
    "true",
  ),
  bug(
    "list-forgotten",
    "stores nothing about a group's founders",
    "groups/founding.ts",
    "return this.#file.store([...this.#standings]);",
    "return Promise.resolve();",
  ),
  bug(
    "founds-with-todays-members",
    "founds a new group with the members that a node knows when it starts",
    "groups/founding.ts",
    "const { founders, isFounding } = this.#roster;",
    "const { founders, isFounding } = this.#roster;\nif (!isFounding) await this.learn(group, this.#roster.members().map((id) => ({ id })));",
  ),
  bug(
    "removal-misses-a-group",
    "removes a node while the release lacks a group",
    "membership.ts",
    "checkRunsAllGroups(pieces, leaving);",
    "",
  ),
  bug(
    "joins-without-a-group",
    "lets a new folder join while its release lacks a group",
    "membership.ts",
    "if (isNew) checkHasAllGroups(pieces, voted);",
    "",
  ),
  bug(
    "drop-keeps-data",
    "opens the data of a dropped group when its name is used again",
    "groups/old-data.ts",
    "!this.#founding.standingOf(name).hasOldData",
    "true",
  ),
  bug(
    "removal-is-not-final",
    "lets a removed node join again",
    "roster/copy.ts",
    "kept.state = entry.state;",
    'kept.state = entry.state;\nif (id === from && kept.state === "removed") kept.state = "member";',
  ),
  bug(
    "address-only-from-its-owner",
    "takes no address from a third node",
    "roster/copy.ts",
    "told.moves > known.moves || winsTie",
    "false",
  ),
  bug(
    "faulty-part-stops-the-node",
    "fails the host if a part throws after the start",
    "parts.ts",
    "part.failed = { error };",
    "part.failed = { error };\nif (this.hasStarted) this.#context.link.host.fail(error as Error);",
  ),
  ...shardBugs,
];
