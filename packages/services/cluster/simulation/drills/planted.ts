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
    name: "close-without-handover",
    what: "A leader closes without handing over, so its group must elect another one.",
    file: new URL("../../../../foundation/replication/src/node/member.ts", import.meta.url),
    find: "await this.#stepAside();",
    replace: "",
    withinSeeds: 40,
    suite: "drills",
  },
  {
    name: "locks-end-with-connection",
    what: "A client's locks end when it changes its node.",
    file: new URL("../../../coordination/src/remote/client-log.ts", import.meta.url),
    find: "const result = await this.#log.propose(command, { ...wait, isBackground: true });",
    replace: `const connections = this.#link.metrics().connections_total;
      if (command.type === "open") this.openedOn = connections;
      if (command.type === "keep-alive" && this.openedOn !== connections)
        await this.#log.propose({ type: "close", session: command.session }, wait);
      const result = await this.#log.propose(command, { ...wait, isBackground: true });`,
    withinSeeds: 40,
    suite: "drills",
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
