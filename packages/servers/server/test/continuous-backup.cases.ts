import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openCluster } from "@coterie/cluster";
import test from "ava";
import { Command } from "commander";
import { backupCommands } from "../src/command-line/backups.ts";

test.serial(
  "list-backup shows the times of a continuous backup, and verify-backup fails for a missing object [slow]",
  async (t) => {
    const root = mkdtempSync(join(tmpdir(), "backup-"));
    const [url, { log }, lines] = [join(root, "bucket"), console, [] as string[]];
    t.teardown(() => {
      console.log = log;
      delete process.env.COTERIE_BACKUP_KEY;
      rmSync(root, { recursive: true });
    });
    process.env.COTERIE_BACKUP_KEY = "k".repeat(32);
    {
      await using cluster = await openCluster({ inMemory: true, backup: { url }, log() {} });
      await (await cluster.store()).put("greeting", "hello");
    }
    console.log = (line) => lines.push(line);
    const coterie = async (...words) => {
      const program = new Command().exitOverride();
      backupCommands(program);
      await program.parseAsync(words, { from: "user" });
      return lines.splice(0).join("\n");
    };
    const [, time] = /^\S+Z to (\S+Z) +generation 1$/.exec(await coterie("list-backup", url));
    t.is(
      await coterie("verify-backup", url, "--at", time),
      `restored ${time} for a trial: 1 keys, 0 messages, services: store`,
    );
    await t.throwsAsync(coterie("verify-backup", url, "--at", "2020-01-01T00:00:00Z"), {
      message: /are intact/,
    });
    t.regex(lines.pop(), /Choose a later time/);
    const usual = tmpdir();
    process.env.TMPDIR = join(root, "missing");
    const trial = coterie("verify-backup", url).finally(() => Object.assign(process.env, { TMPDIR: usual }));
    await t.throwsAsync(trial, { message: /are intact.*TMPDIR.*ENOENT/ });
    rmSync(join(url, "parts", readdirSync(join(url, "parts"))[0]), { recursive: true });
    await t.throwsAsync(coterie("verify-backup", url), { message: "The backup has a gap or damage." });
    t.regex(lines[0], /000000 is missing/);
  },
);
