// Passes calls of the workload through `cluster.handle`. Small objects take the place of the socket.
import { EventEmitter } from "node:events";
// A node loads its routes for the first request, and virtual time would not wait for the files.
import "../../src/http/api.ts";
import type { ClusterHandle } from "../../src/index.ts";
import { type Call, registerOf } from "../workload/calls.ts";
import { token } from "./processes.ts";

export const hasRoute = (op: Call["op"]): boolean => ["get", "put", "set"].includes(op);

/** The node has not performed the request, so the caller must send it to another node. */
export class Refusal extends Error {
  readonly mayCommit = false;
}

function send(cluster: ClusterHandle, method: string, key: string, value: string): Promise<[number, string]> {
  const request = Object.assign(new EventEmitter(), {
    method,
    // The default of five seconds is shorter than the table's pauses.
    url: `/coterie/v1/kv/${encodeURIComponent(key)}?timeoutMs=10000`,
    headers: { authorization: `Bearer ${token}`, "content-length": `${value.length}` },
    readableDidRead: true,
    body: Buffer.from(value),
    resume() {},
  });
  return new Promise((resolve, reject) => {
    const response = Object.assign(new EventEmitter(), {
      statusCode: 0,
      writableEnded: false,
      setHeader() {},
      writeHead(status: number): void {
        response.statusCode = status;
      },
      end(body: Uint8Array): void {
        response.writableEnded = true;
        resolve([response.statusCode, Buffer.from(body).toString()]);
        response.emit("finish");
        response.emit("close");
      },
      destroy: (): void => reject(new Error("The HTTP request has got no response.")),
    });
    cluster.handle(request as never, response as never);
  });
}

/** Returns what `Application.perform` would return. Throws `Refusal`. */
export async function performOverHttp(cluster: ClusterHandle, { op, id }: Call): Promise<unknown> {
  const key = op === "set" ? `app/set/${id}` : registerOf(id);
  const [status, text] = await send(cluster, op === "get" ? "GET" : "PUT", key, op === "put" ? `${id}` : "");
  const body = JSON.parse(text);
  if (status === 200) return op === "get" ? body : body.revision;
  if (status === 404 && op === "get") return null;
  const message = `HTTP status ${status}: ${text}`;
  if (status !== 503) throw new Error(message);
  if (op === "get" || body.error.mayHaveHappened === false) throw new Refusal(message);
  throw Object.assign(new Error(message), { name: "OutcomeUnknownError", mayCommit: true });
}
