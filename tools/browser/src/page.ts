import { once } from "node:events";
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { fileURLToPath } from "node:url";
import { refusalOf } from "@coterie/node-kit/web-server";
import { build } from "esbuild";

/** Bundles a program into one script. */
async function script(program: URL): Promise<string> {
  const bundle = await build({
    entryPoints: [fileURLToPath(program)],
    bundle: true,
    minify: true,
    format: "iife",
    target: "es2022",
    conditions: ["@coterie/source"],
    write: false,
    logLevel: "silent",
  });
  return bundle.outputFiles[0]!.text;
}

/** Bundles a demo into one HTML page. The folder has `index.html`, `style.css` and the program `main.ts`. */
async function bundled(folder: URL): Promise<string> {
  const program = await script(new URL("main.ts", folder));
  const [html, style] = await Promise.all(
    ["index.html", "style.css"].map((name) => readFile(new URL(name, folder), "utf8")),
  );
  // The replacements are functions, because `$` has a special meaning in a replacement string.
  return html!
    .replace("/* style */", () => style!)
    .replace("/* program */", () => program.replaceAll("</script", "<\\/script"));
}

/** Serves a demo's page on a loopback port; 0 selects a free port. Also serves the folder's `service-worker.ts`, if it has one. */
export async function servePage(
  folder: URL,
  port: number,
  headers: Readonly<Record<string, string>> = {},
): Promise<{ readonly address: string; readonly server: Server }> {
  const files = new Map([["/", { type: "text/html", body: await bundled(folder) }]]);
  const worker = new URL("service-worker.ts", folder);
  if (existsSync(worker))
    files.set("/service-worker.js", { type: "text/javascript", body: await script(worker) });
  const server = createServer((request, response) => {
    const refusal = refusalOf(request);
    if (refusal) return void response.writeHead(403, { "content-type": "text/plain" }).end(refusal.message);
    const { method, url = "/" } = request;
    const found = method === "GET" ? files.get(url.split("?")[0]!) : undefined;
    const { type, body } = found ?? { type: "text/plain", body: "Not found" };
    response.writeHead(found ? 200 : 404, { "content-type": `${type}; charset=utf-8`, ...headers });
    response.end(body);
  });
  server.listen(port, "127.0.0.1");
  await once(server, "listening");
  return { server, address: `http://127.0.0.1:${(server.address() as AddressInfo).port}/` };
}
