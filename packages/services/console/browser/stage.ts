import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { chromiumFlags, chromium as executablePath } from "@coterie/browser";
import { type Browser, chromium } from "playwright-core";
import type { Console } from "../src/index.ts";

export interface Stage extends AsyncDisposable {
  readonly browser: Browser;
  /** The address of a page; without a panel, of the first page. */
  readonly addressOf: (panel?: string, more?: Readonly<Record<string, string>>) => string;
  /** The number of requests that the console has got. */
  readonly requests: () => number;
}

/** Serves a console on loopback, and starts Chromium. */
export async function openStage(panel: Console): Promise<Stage> {
  if (executablePath === undefined) throw new Error("Install Chromium, or set CHROMIUM to its path.");
  let requests = 0;
  const server = createServer((request, response) => {
    requests++;
    void panel(request, response);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const browser = await chromium.launch({ executablePath, args: [...chromiumFlags] });
  const base = `http://127.0.0.1:${(server.address() as AddressInfo).port}/admin/coterie`;
  return {
    browser,
    addressOf: (panel, more) => (panel ? `${base}?${new URLSearchParams({ panel, ...more })}` : base),
    requests: () => requests,
    async [Symbol.asyncDispose]() {
      await browser.close();
      server.close();
      server.closeAllConnections();
    },
  };
}
