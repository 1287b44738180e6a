import { spawn } from "node:child_process";
import { cp, mkdir, readFile, realpath, rm, symlink, writeFile } from "node:fs/promises";
import { delimiter, dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { projectFolders, root as workspace } from "../../../tools/launch/projects.mjs";

/** A clone without installed packages, and a fake npm that records its arguments. */
async function clone(t: ExecutionContext) {
  const root = temporaryFolder(t);
  await mkdir(join(root, "apps/cluster/src"), { recursive: true });
  const scripts = [
    "apps/cluster/launch.mjs",
    "tools/launch",
    "tools/release/prepare.mjs",
    "tools/ci/resolve-sources.mjs",
  ];
  for (const path of [...scripts, "package.json", "nx.json"])
    await cp(join(workspace, path), join(root, path), { recursive: true });
  const write = async (path: string, text = "changed"): Promise<void> => {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), text);
  };
  await writeFile(join(root, "apps/cluster/src/main.ts"), "console.log(process.argv.slice(2).join());");
  await writeFile(join(root, "pnpm-lock.yaml"), "one");
  await mkdir(join(root, "node_modules/.bin"), { recursive: true });
  if (process.platform === "linux") await symlink(process.execPath, join(root, "node_modules/.bin/node"));
  const npm = join(root, "npm-cli.cjs");
  const installs = `require("fs").appendFileSync(${JSON.stringify(join(root, "asked"))}, process.argv.slice(6).join(" ") + "\\n");`;
  await write("npx/pnpm");
  const printed = { "process.execPath": process.execPath, "process.env.PATH": join(root, "npx") };
  await writeFile(
    npm,
    `${installs} console.log(${JSON.stringify(printed)}[process.argv.at(-1)] ?? "noise");`,
  );
  const launch = (...args: string[]) => launchOn("", ...args);
  const launchOn = (machine: string, ...args: string[]) => runOn(machine, "apps/cluster/launch.mjs", ...args);
  const runOn = async (machine: string, file: string, ...args: string[]) => {
    const before = `data:text/javascript,${encodeURIComponent(machine)}`;
    const child = spawn(process.execPath, ["--import", before, join(root, file), ...args], {
      env: { ...process.env, npm_execpath: npm },
      stdio: ["ignore", "pipe", "pipe"],
    });
    let [out, err] = ["", ""];
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      out += text;
    });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      err += text;
    });
    const code = await new Promise((resolve) => child.once("close", resolve));
    return { code, out, err };
  };
  return { root, npm, write, launch, launchOn, runOn, asked: () => readFile(join(root, "asked"), "utf8") };
}

test("the first start installs packages and reports that on standard error, the second installs nothing [slow]", async (t) => {
  const { root, launch, asked } = await clone(t);
  const first = await launch("get", "a b");
  t.is(first.out, "get,a b\n");
  t.regex(first.err, /takes about a minute\n.*installing packages\n.*generating code\n$/s);
  t.regex(
    await asked(),
    /^pnpm install --frozen-lockfile.*\nnode .*\npnpm exec nx run-many -t generate.*\n$/,
  );
  const second = await launch("get", "c");
  t.deepEqual(second, { code: 0, out: "get,c\n", err: "" });
  await writeFile(join(root, "pnpm-lock.yaml"), "two");
  t.regex((await launch("get", "d")).err, /installing packages/);
});

type Steps = typeof import("../../../tools/launch/steps.mjs");

const stepsOf = (root: string): Promise<Steps> =>
  import(pathToFileURL(join(root, "tools/launch/steps.mjs")).href);

test("a step runs again only after a change to its inputs or outputs", async (t) => {
  const { root, write } = await clone(t);
  const { unlessCurrent, installation, generation } = await stepsOf(root);
  const check = async (expected: string[], change: string): Promise<void> => {
    const ran: string[] = [];
    // The second round must find nothing to do.
    for (const step of [installation("node"), generation(), installation("node"), generation()])
      await unlessCurrent(step, async () => void ran.push(step.name));
    t.deepEqual(ran, expected, change);
  };
  const [raft, page] = ["packages/protocols/raft", "packages/services/console"];
  for (const folder of [raft, page])
    await cp(join(workspace, folder, "package.json"), join(root, folder, "package.json"));
  await check(["install", "generate"], "the first start");
  for (const [path, ...expected] of [
    [`${raft}/proto/nested/a.proto`, "generate"],
    [`${raft}/test/proto/a.proto`, "generate"],
    [`${raft}/buf.gen.yaml`, "generate"],
    [`${raft}/src/gen/a.ts`, "generate"],
    [`${raft}/test/gen/a.ts`, "generate"],
    [`${page}/src/script/main.ts`, "generate"],
    ["tools/bundle/script.ts", "generate"],
    ["packages/buf.yaml", "generate"],
    ["pnpm-lock.yaml", "install", "generate"],
    ["pnpm-workspace.yaml", "install"],
    ["apps/new/package.json", "install"],
    ["node_modules/.pnpm/lock.yaml", "install"],
    [`${raft}/src/index.ts`],
    [`${raft}/node_modules/.cache/ava`],
  ]) {
    for (const text of ['{"a":1}', '{"a":2}']) {
      await write(path, text);
      await check(expected, `writing ${path}`);
    }
    await write(path, '{"a":2}');
    await check([], `rewriting ${path}`);
    await rm(join(root, path));
    await check(expected, `deleting ${path}`);
  }
  for (const path of ["src/gen/a.ts", "node_modules/a"]) await write(`${raft}/${path}`);
  await check(["install", "generate"], "new outputs");
  for (const [path, ...expected] of [
    [`${raft}/src/gen`, "generate"],
    [`${raft}/node_modules`, "install"],
    ["node_modules", "install", "generate"],
  ]) {
    await rm(join(root, path), { recursive: true });
    await check(expected, `deleting ${path}`);
  }
});

test("a download is repeated for another version, after a failure, and once npm's cache is cleared", async (t) => {
  const { root } = await clone(t);
  const { unlessCurrent, download } = await stepsOf(root);
  const get = (version: string, path: string) => unlessCurrent(download("pnpm", version), async () => path);
  const cached = join(root, "npx/pnpm");
  await get("1", root);
  t.is(await get("1", cached), root);
  await t.throwsAsync(unlessCurrent(download("pnpm", "2"), () => Promise.reject(new Error("offline"))));
  t.is(await get("1", cached), cached);
  await rm(cached);
  t.is(await get("1", root), root);
});

test("npm install in a clone installs the workspace, and only an installation from git builds", async (t) => {
  const { root, write, runOn, asked } = await clone(t);
  // With this folder, a build ends at once.
  await write("dist/index.js");
  const prepare = async (env: object): Promise<string> => {
    const all = JSON.stringify({ npm_command: "install", npm_config_local_prefix: root, ...env });
    return (await runOn(`Object.assign(process.env, ${all})`, "tools/release/prepare.mjs")).err;
  };
  t.is(await prepare({ _PACOTE_NO_PREPARE_: "git+file:///coterie" }), "");
  t.regex(await prepare({ npm_config_local_prefix: dirname(root) }), /dist exists/);
  t.notRegex(await prepare({}), /dist exists/);
  t.regex(await asked(), /^pnpm install /);
});

test("nx's tasks get pnpm on a machine without it", async (t) => {
  const { root, write, runOn } = await clone(t);
  await write(
    "nx.mjs",
    'await (await import("./tools/launch/nx-hook.mjs")).preTasksExecution(); console.log(process.env.PATH);',
  );
  await write("node_modules/.bin/pnpm");
  const { out } = await runOn(
    `process.env.PATH = ${JSON.stringify(join(root, "node_modules/.bin"))}`,
    "nx.mjs",
  );
  t.is(out.split(delimiter)[0], join(root, "npx"));
});

test("if generated code is missing, the error names the command", async (t) => {
  const { write, runOn } = await clone(t);
  await write(
    "apps/a/src/a.ts",
    'await import("../../../tools/ci/resolve-sources.mjs"); await import("./gen/a.ts");',
  );
  t.regex((await runOn("", "apps/a/src/a.ts")).err, /apps\/a\/src\/gen\/a.ts is missing.*npm run generate/);
});

// Windows has no signals.
test.skipIf(process.platform === "win32")("a signal to npm stops the program [slow]", async (t) => {
  const { root, npm, launch } = await clone(t);
  await launch("get", "a");
  const program = `process.once("SIGINT", () => process.exit(7)); setInterval(() => {}, 1_000); console.log("up");`;
  await writeFile(join(root, "apps/cluster/src/main.ts"), program);
  const child = spawn("npm", ["start"], { cwd: root, env: { ...process.env, npm_execpath: npm } });
  for await (const chunk of child.stdout) if (/^up$/m.test(String(chunk))) break;
  child.kill("SIGINT");
  t.is(await new Promise((resolve) => child.once("exit", resolve)), 7);
});

test("a failed installation is reported, and retried at the next start [slow]", async (t) => {
  const { npm, launch } = await clone(t);
  await writeFile(npm, 'console.error("getaddrinfo ENOTFOUND"); process.exit(1);');
  for (const _ of [1, 2]) {
    const { code, out, err } = await launch("get", "a");
    t.deepEqual([code, out], [1, ""]);
    t.regex(err, /ENOTFOUND.*start again once it is back/s);
  }
});

/** Simulates a machine with Node 20 on a platform for which the workspace has no Node. */
const machine = (platform: string): string => `
  Object.defineProperty(process, "platform", { value: "${platform}" });
  Object.defineProperty(process, "arch", { value: "x64" });
  Object.defineProperty(process, "versions", { value: { ...process.versions, node: "20.9.0" } });`;

test("on a platform without a prebuilt Node, the error names the version to install", async (t) => {
  const { launchOn } = await clone(t);
  const { code, out, err } = await launchOn(machine("sunos"), "get", "a");
  t.deepEqual([code, out], [1, ""]);
  t.is(
    err,
    "coterie: this is Node 20.9.0, but Node 26 or newer is required: install it from https://nodejs.org\n",
  );
});

test("on macOS a newer Node is installed from npm [slow]", async (t) => {
  const { launchOn } = await clone(t);
  const { code, out, err } = await launchOn(machine("darwin"), "get", "a");
  t.deepEqual([code, out], [0, "get,a\n"], err);
  t.regex(err, /getting Node 26 from npm/);
});

test("the sources are bundled again after a change, and run unbundled if bundling fails [slow]", async (t) => {
  const { root, launch } = await clone(t);
  await mkdir(join(root, "tools/bundle"), { recursive: true });
  await mkdir(join(root, "packages/protocols/raft/src"), { recursive: true });
  await writeFile(join(root, "packages/protocols/raft/package.json"), "{}");
  const source = join(root, "packages/protocols/raft/src/index.ts");
  const bundler = `import fs from "node:fs";
    const text = fs.readFileSync(${JSON.stringify(source)}, "utf8");
    if (text === "broken") process.exit(1);
    fs.mkdirSync(process.argv[2], { recursive: true });
    fs.writeFileSync(process.argv[2] + "/main.js", "console.log(" + JSON.stringify(text + " " + process.pid) + ")");`;
  await writeFile(join(root, "tools/bundle/demo.ts"), bundler);
  await writeFile(source, "one");
  const { out } = await launch("get");
  t.regex(out, /^one /);
  t.is((await launch("get")).out, out);
  await writeFile(source, "another");
  t.regex((await launch("get")).out, /^another /);
  await writeFile(source, "broken");
  t.is((await launch("get")).out, "get\n");
});

// Only Linux has the workspace's Node for Linux.
for (const platform of ["linux", "darwin", "win32"])
  test.skipIf(platform === "linux" && process.platform !== "linux")(
    `on ${platform} a script gets its arguments unchanged and pnpm on its path, and returns its exit code [slow]`,
    async (t) => {
      const { root, runOn, asked } = await clone(t);
      const program = `console.log(JSON.stringify([process.execArgv, process.argv.slice(2), process.env.PATH.split("${delimiter}")[0]])); process.exitCode = 3;`;
      await writeFile(join(root, "program.ts"), program);
      const args = ["a b", "it's", '"%PATH%" & $HOME', "--source", ""];
      const script = ["tools/launch/run.mjs", "--generate", "--source", "program.ts"] as const;
      const { code, out, err } = await runOn(machine(platform), ...script, ...args);
      t.is(code, 3, err);
      t.deepEqual(JSON.parse(out), [["--conditions=@coterie/source"], args, join(root, "npx")]);
      t.regex(await asked(), /pnpm install --frozen-lockfile.*\nnode .*\npnpm exec nx run-many -t generate/);
      const before = await asked();
      t.deepEqual(await runOn(machine(platform), ...script, ...args), { code, out, err: "" });
      t.is(await asked(), before);
    },
  );

test("a script uses the workspace's compile cache, unless the user names another [slow]", async (t) => {
  const { root, write, runOn } = await clone(t);
  await write("program.ts", 'console.log(process.getBuiltinModule("node:module").getCompileCacheDir());');
  const cacheAfter = async (setup: string): Promise<string> =>
    dirname((await runOn(setup, "tools/launch/run.mjs", "program.ts")).out);
  t.is(
    await cacheAfter("delete process.env.NODE_COMPILE_CACHE"),
    join(await realpath(root), "node_modules/.cache/compiled"),
  );
  const own = join(root, "own");
  t.is(await cacheAfter(`process.env.NODE_COMPILE_CACHE = ${JSON.stringify(own)}`), own);
});

test("the scripts that start, build and test the project use no syntax that cmd.exe lacks", async (t) => {
  const files = ["package.json", ...projectFolders().map((folder) => `${folder}/package.json`)];
  t.true(files.length > 40);
  for (const file of files) {
    const { scripts = {} } = JSON.parse(await readFile(join(workspace, file), "utf8"));
    const names = file === "package.json" ? Object.keys(scripts) : ["generate", "build"];
    for (const name of names)
      t.notRegex(scripts[name] ?? "", /['$;]|\/dev\/null|(^|&& )(\w+=|(sh|rm|cp|mv) )/, file);
  }
});
