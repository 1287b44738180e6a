import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { Problem } from "@coterie/service-kit/internal/http-api";
import type { FastifyInstance } from "fastify";
import type { View } from "../view/view.ts";

const everyMs = 500;
/** Maximum number of open pages. */
const watchersMax = 64;

/** `GET /live` sends the view twice a second, as server-sent events. All open pages share one view. */
export function liveRoute(server: FastifyInstance, collect: () => Promise<View>): void {
  let watchers = 0;
  let latest: { readonly at: number; readonly view: Promise<View> } | undefined;
  const view = (): Promise<View> => {
    const now = performance.now();
    if (latest === undefined || now - latest.at >= everyMs / 2) latest = { at: now, view: collect() };
    return latest.view;
  };

  async function* events(): AsyncGenerator<string> {
    for (;;) {
      yield `data: ${JSON.stringify(await view())}\n\n`;
      await sleep(everyMs, undefined, { ref: false });
    }
  }

  server.get("/live", (_request, reply) => {
    if (watchers >= watchersMax)
      throw new Problem(503, "TOO_MANY_WATCHERS", `${watchers} pages are open already: close one.`);
    watchers++;
    reply.raw.once("close", () => watchers--);
    return reply
      .type("text/event-stream")
      .header("cache-control", "no-store")
      .send(Readable.from(events(), { objectMode: false }));
  });
}
