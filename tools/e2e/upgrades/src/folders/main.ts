// Each protocol's group is founded, loses folders, is restored, and continues the folders of the last release.
import { assertChecked, check } from "../trial.ts";
import { Group } from "./group.ts";
import type { Protocol } from "./member.ts";
import { quickStart } from "./quick-start.ts";
import { scenes } from "./scenes.ts";

async function checkProtocol(protocol: Protocol): Promise<void> {
  await check(`${protocol}: quick start`, (label) => quickStart(protocol, label));
  for (const [title, play] of Object.entries(scenes))
    await check(`${protocol}: ${title}`, async (label) => {
      await using group = await Group.create(protocol, label);
      await play(group);
    });
}

// The scenes mostly wait for timeouts.
await Promise.all((["raft", "paxos", "zab"] as const).map(checkProtocol));
assertChecked();
