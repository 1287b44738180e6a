import { spawn } from "node:child_process";
import { cp, mkdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { projectFolders, root as workspace } from "../../../tools/launch/projects.mjs";

/** A clone without installed packages, and a fake npm that records its arguments. */
async function clone(t: ExecutionContext) {
  const root = temporaryFolder(t);
  await mkdir(join(root, "apps/cluster/src"), { recursive: true });
  await cp(join(import.meta.dirname, "../launch.mjs"), join(root, "apps/cluster/launch.mjs"));
  await cp(join(import.meta.dirname, "../../../tools/launch"), join(root, "tools/launch"), {
    recursive: true,
  });
  await writeFile(join(root, "apps/cluster/src/main.ts"), "console.log(process.argv.slice(2).join());");
  await writeFile(join(root, "pnpm-lock.yaml"), "one");
  await mkdir(join(root, "node_modules/.bin"), { recursive: true });
  if (process.platform === "linux") await symlink(process.execPath, join(root, "node_modules/.bin/node"));
  const npm = join(root, "npm-cli.js");
  const installs = `require("fs").appendFileSync(${JSON.stringify(join(root, "asked"))}, process.argv.slice(6).join(" ") + "\\n");`;
  await writeFile(npm, `${installs} console.log("noise");`);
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
  return { root, npm, launch, launchOn, runOn, asked: () => readFile(join(root, "asked"), "utf8") };
}

test("the first start installs packages and reports that on standard error, the second installs nothing [slow]", async (t) => {
  const { root, launch, asked } = await clone(t);
  const first = await launch("get", "a b");
  t.is(first.out, "get,a b\n");
  t.regex(first.err, /installing packages; the first time takes about a minute\n.*generating code\n$/s);
  t.regex(await asked(), /^pnpm install --frozen-lockfile.*\npnpm exec nx run-many -t generate.*\n$/);
  const second = await launch("get", "c");
  t.deepEqual(second, { code: 0, out: "get,c\n", err: "" });
  await writeFile(join(root, "pnpm-lock.yaml"), "two");
  t.regex((await launch("get", "d")).err, /installing packages/);
});

// Windows has no signals.
test.skipIf(process.platform === "win32")("a signal to npm stops the program [slow]", async (t) => {
  const { root, npm, launch } = await clone(t);
  await launch("get", "a");
  const { scripts } = JSON.parse(await readFile(join(import.meta.dirname, "../../../package.json"), "utf8"));
  await writeFile(join(root, "package.json"), JSON.stringify({ scripts: { start: scripts.start } }));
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
    "coterie: this is Node 20.9.0, but Node 24.2 or newer is required: install it from https://nodejs.org\n",
  );
});

test("on macOS a newer Node is installed from npm [slow]", async (t) => {
  const { npm, launchOn } = await clone(t);
  const asked = `if (process.argv.includes("node")) console.log(${JSON.stringify(process.execPath)});`;
  await writeFile(npm, asked);
  const { code, out, err } = await launchOn(machine("darwin"), "get", "a");
  t.deepEqual([code, out], [0, "get,a\n"], err);
  t.regex(err, /getting Node 24 from npm/);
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
      const { root, npm, runOn, asked } = await clone(t);
      const printed = { "process.execPath": process.execPath, "process.env.PATH": "path-with-pnpm" };
      const recorder = await readFile(npm, "utf8");
      await writeFile(npm, recorder.replace('"noise"', `${JSON.stringify(printed)}[process.argv.at(-1)]`));
      const program = `console.log(JSON.stringify([process.execArgv, process.argv.slice(2), process.env.PATH])); process.exitCode = 3;`;
      await writeFile(join(root, "program.ts"), program);
      const args = ["a b", "it's", '"%PATH%" & $HOME', "--source", ""];
      const script = ["tools/launch/run.mjs", "--generate", "--source", "program.ts"] as const;
      const { code, out, err } = await runOn(machine(platform), ...script, ...args);
      t.is(code, 3, err);
      t.deepEqual(JSON.parse(out), [["--conditions=@coterie/source"], args, "path-with-pnpm"]);
      t.regex(await asked(), /pnpm install --frozen-lockfile.*\npnpm exec nx run-many -t generate/);
    },
  );

test("the scripts that start, build and test the project use no syntax that cmd.exe lacks", async (t) => {
  const files = ["package.json", ...projectFolders().map((folder) => `${folder}/package.json`)];
  t.true(files.length > 40);
  for (const file of files) {
    const { scripts = {} } = JSON.parse(await readFile(join(workspace, file), "utf8"));
    const names = file === "package.json" ? Object.keys(scripts) : ["generate", "build", "typecheck", "test"];
    for (const name of names)
      t.notRegex(scripts[name] ?? "", /['$;]|\/dev\/null|(^|&& )(\w+=|(sh|rm|cp|mv) )/, file);
  }
});
