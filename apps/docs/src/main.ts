// `npm run docs` and `npm run docs:build`.
import { once } from "node:events";
import { cpSync, rmSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { type BuildOptions, buildSite, cached, siteHash, withScratch } from "./build.ts";
import { repository, root, workFolder } from "./repository.ts";
import { serveSite } from "./serve.ts";

const usage = `Usage:
  npm run docs -- [--port PORT]         serves the documentation on 127.0.0.1 (default: port 4321, or a free one)
  npm run docs:build -- [--base PATH]   writes static files to out/docs, to be served under PATH (default: /)

If COTERIE_REPOSITORY is set to the repository's web address, links to source files lead there.`;

const stop = new AbortController();
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => stop.abort());
const report = (text: string): void => console.error(`docs: ${text}`);
const common = { repository, report, signal: stop.signal };

async function serve(port: string | undefined): Promise<void> {
  if (port !== undefined && !(/^\d+$/.test(port) && Number(port) < 65_536))
    throw new Error(`--port must be a number from 0 to 65535, but is "${port}".`);
  // The page of `npm start` serves the same folder under the same path, while it is up to date.
  const folder = join(workFolder, "site");
  const options: BuildOptions = { ...common, base: "/docs/" };
  const finished = Promise.withResolvers<void>();
  const listen = (port: number) => serveSite(folder, options.base, port, finished.promise);
  // Listening first reports a port that is in use before the build begins.
  const server = await listen(Number(port ?? 4321)).catch((error) => {
    if (error.code !== "EADDRINUSE") throw error;
    if (port === undefined) return listen(0);
    throw new Error(`Port ${port} is in use. Choose another one with --port.`);
  });
  try {
    await withScratch((scratch) =>
      cached(folder, siteHash(options), async () => {
        const built = await buildSite(scratch, options);
        for (const fault of built.faults) report(`warning: ${fault}`);
        return built.folder;
      }),
    );
    finished.resolve();
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}${options.base}`;
    console.log(`The documentation is at ${address} (press Ctrl-C to stop)`);
    if (!stop.signal.aborted) await once(stop.signal, "abort");
  } finally {
    server.close().closeAllConnections();
  }
}

async function build(path: string): Promise<void> {
  if (!/^[\w/.~-]*$/.test(path) || path.split("/").some((part) => /^\.+$/.test(part)))
    throw new Error(`--base must be a path such as /coterie/, but is "${path}".`);
  const base = `/${path}/`.replaceAll(/\/+/g, "/");
  await withScratch(async (scratch) => {
    const { folder, faults } = await buildSite(scratch, { ...common, base });
    const out = join(root, "out/docs");
    rmSync(out, { recursive: true, force: true });
    cpSync(folder, out, { recursive: true });
    if (faults.length > 0) throw new Error(`the site has faults:\n${faults.join("\n")}`);
    console.log(`Wrote the site to ${out}, to be served under ${base}. All links and anchors are valid.`);
  });
}

const [command, ...args] = process.argv.slice(2);
try {
  if (args.includes("--help") || args.includes("-h")) console.log(usage);
  else if (command === "build")
    await build(parseArgs({ args, options: { base: { type: "string" } } }).values.base ?? "/");
  else await serve(parseArgs({ args, options: { port: { type: "string" } } }).values.port);
} catch (error) {
  const { message, code } = error as NodeJS.ErrnoException;
  if (!stop.signal.aborted) report(code?.startsWith("ERR_PARSE_ARGS") ? `${message}\n${usage}` : message);
  process.exitCode = stop.signal.aborted ? 130 : 1;
}
