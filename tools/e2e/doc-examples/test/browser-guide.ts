// Stands in for Vite: serves a guide's bundled page, and forwards WebSockets as its vite.config.js says.
import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { chromium, chromiumFlags } from "@coterie/browser";
import { needs } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { build } from "esbuild";
import { chromium as launcher, type Page } from "playwright-core";
import type { Guide } from "./guide.ts";

export const inBrowser: (title: string, run: (t: ExecutionContext) => Promise<void>) => void = needs(
  "Chromium",
  chromium,
  test,
);

/** Bundles the program `contents` with the project's current files. */
export async function bundle(guide: Guide, contents: string): Promise<string> {
  const { outputFiles } = await build({
    stdin: { contents, loader: "jsx", resolveDir: guide.folder },
    bundle: true,
    format: "esm",
    jsx: "automatic",
    conditions: ["@coterie/source"],
    write: false,
  });
  return outputFiles[0]!.text;
}

/** Evaluates the printed configuration. Vite is not installed, so its imports are replaced. */
function proxyOf(guide: Guide): Record<string, { target: string; ws: boolean }> {
  const { code } = guide.blocks.find(({ file }) => file === "vite.config.js")!;
  const body = code.replaceAll(/^import .*$/gm, "").replace("export default", "return");
  return new Function("defineConfig", "react", body)(Object, Object).server.proxy;
}

/** Returns a function that opens the page as a new user, with a browser profile of their own. */
export async function serveGuide(
  t: ExecutionContext,
  guide: Guide,
  main: string,
): Promise<() => Promise<Page>> {
  const proxy = proxyOf(guide);
  const server = createServer(async ({ url = "/" }, response) => {
    if (url === "/main.js") {
      response.writeHead(200, { "content-type": "text/javascript" }).end(await bundle(guide, main));
    } else if (url === "/") {
      response.writeHead(200, { "content-type": "text/html; charset=utf-8" });
      response.end('<div id="root"></div><div id="app"></div><script type="module" src="/main.js"></script>');
    } else response.writeHead(502).end();
  });
  server.on("upgrade", ({ url, headers }, socket) => {
    const rule = Object.entries(proxy).find(([path, { ws }]) => ws && url!.startsWith(path))?.[1];
    if (rule === undefined) return void socket.destroy();
    const target = connect(Number(new URL(rule.target).port), "127.0.0.1");
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
    target.write(`GET ${url} HTTP/1.1\r\n${lines.join("")}\r\n`);
    socket.pipe(target).pipe(socket);
    target.on("error", () => socket.destroy());
    socket.on("error", () => target.destroy());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => void server.close());
  const browser = await launcher.launch({ executablePath: chromium!, args: [...chromiumFlags] });
  t.teardown(() => browser.close());
  return async () => {
    const page = await browser.newPage();
    page.setDefaultTimeout(120_000);
    page.on("pageerror", (error) => t.fail(error.stack));
    await page.goto(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
    return page;
  };
}
