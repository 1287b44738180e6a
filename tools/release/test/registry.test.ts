import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { run } from "../command.ts";
import { startRegistry } from "../registry.ts";

test("the registry runs until it is disposed of, and a release requires the repository's address [slow]", async (t) => {
  const folder = temporaryFolder(t);
  let url: string;
  {
    await using registry = await startRegistry(folder, "http://127.0.0.1:9/");
    url = registry.url;
    t.true((await fetch(`${url}/-/ping`)).ok);
    await t.throwsAsync(startRegistry(join(folder, "second"), url, Number(new URL(url).port)), {
      message: /--port/,
    });
    // Even if a check is missing, the release can only reach this registry.
    const publish = (...args: string[]): Promise<string> =>
      run(process.execPath, [join(import.meta.dirname, "../publish.ts"), ...args], {
        cwd: folder,
        env: { ...registry.env, COTERIE_REPOSITORY: "" },
      });
    await t.throwsAsync(publish(), { message: /set COTERIE_REPOSITORY/ });
    await t.throwsAsync(publish("--dry-run"), { message: /Unknown option/ });
    t.true((await readFile(registry.userconfig, "utf8")).includes(url));
  }
  await t.throwsAsync(fetch(`${url}/-/ping`));
});

test("the error of a failed command has its name, exit code and output", async (t) => {
  const error = await t.throwsAsync(
    run("node", ["-e", "console.error('why'); process.exit(3)"], { cwd: "." }),
  );
  t.regex(error!.message, /node -e .*ended with 3:\nwhy/s);
});

test("a child process gets the user's environment variables, but not those of npm", async (t) => {
  process.env.npm_config_call = "x";
  t.teardown(() => delete process.env.npm_config_call);
  const printed = await run("node", ["-p", "process.env.npm_config_call + process.env.HOME"], { cwd: "." });
  t.is(printed.trim(), `undefined${process.env.HOME}`);
});
