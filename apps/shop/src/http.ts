import { randomUUID } from "node:crypto";
import { BusyError, type ClusterHandle, StoppedError, TimeoutError } from "@coterie/cluster";
import fastify, { type FastifyInstance } from "fastify";
import { ZodError, z } from "zod";
import { order } from "./checkout.ts";
import type { Shop } from "./shop.ts";

const orderPath = z.object({ id: z.string().regex(/^[\w-]{1,64}$/) });
const exportPath = z.object({ id: z.coerce.number().int().positive() });
const ordersQuery = order.pick({ customer: true });

export function createHttp(cluster: ClusterHandle, shop: Shop): FastifyInstance {
  const app = fastify();
  app.setErrorHandler((error: Error, _, reply) => {
    if (error instanceof ZodError) return reply.code(400).send({ error: z.prettifyError(error) });
    // The caller may repeat the request.
    if ([TimeoutError, BusyError, StoppedError].some((kind) => error instanceof kind)) reply.code(503);
    return reply.send(error);
  });

  app.put("/orders/:id", async ({ params, body }, reply) => {
    const { id } = orderPath.parse(params);
    return reply.code((await shop.placeOrder(id, order.parse(body))) ? 201 : 200).send({ id });
  });
  app.get("/orders/:id", async ({ params }, reply) => {
    return (await shop.findOrder(orderPath.parse(params).id)) ?? reply.callNotFound();
  });
  app.get("/orders", ({ query }) => shop.ordersOf(ordersQuery.parse(query).customer));

  app.post("/exports", async (_, reply) => reply.code(202).send({ id: await shop.startExport() }));
  app.get("/exports/:id", async ({ params }, reply) => {
    return (await shop.findExport(exportPath.parse(params).id)) ?? reply.callNotFound();
  });

  app.get("/readyz", () => cluster.ready({ timeoutMs: 1_000 }).then(() => "ready"));
  const scraper = `Bearer ${process.env.METRICS_TOKEN || randomUUID()}`;
  app.get("/metrics", async ({ headers }, reply) => {
    if (headers.authorization === scraper) return cluster.prometheus();
    return reply.code(401).send("Set METRICS_TOKEN, and send it as Authorization: Bearer TOKEN.");
  });
  return app;
}
