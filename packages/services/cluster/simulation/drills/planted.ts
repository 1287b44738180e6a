import type { PlantedBug } from "@coterie/simulation";

export const drillBugs: readonly PlantedBug[] = [
  {
    name: "pause-fails-forwarded-write",
    what: "A forwarded write fails as soon as its member is silent.",
    file: new URL("../../../../foundation/log-engine/src/follow/asked-members.ts", import.meta.url),
    find: "!isQuestion && !endsAtSilence",
    replace: "false",
    withinSeeds: 40,
    suite: "drills-shards",
  },
  {
    name: "close-drops-forwarded-write",
    what: "A member closes without answering the writes that were forwarded to it.",
    file: new URL("../../../../foundation/log-engine/src/follow/departure.ts", import.meta.url),
    find: "this.#began ??= clock.now();",
    replace: "return;",
    withinSeeds: 40,
    suite: "drills-shards",
  },
  {
    name: "effect-doubled-beside-stopped-follower",
    what: "A healthy worker runs an effect twice with one key, while a killed follower is down.",
    file: new URL("./script.ts", import.meta.url),
    find: "this.#track(host, effect, act)",
    replace: `this.#track(host, effect, act).then((value) =>
      this.#settings.fault === "kill" && this.#bystanders.length > 0 && !this.#stage.world.isUp(this.#victim.id)
        ? this.#track(host, effect, act)
        : value)`,
    withinSeeds: 40,
    suite: "drills",
  },
];
