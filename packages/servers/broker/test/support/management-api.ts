import { request } from "node:http";
import type { ExecutionContext } from "ava";
import { type BrokerOptions, serveManagement } from "../../src/index.ts";
import { Brokers } from "./brokers.ts";
import { HeldNode } from "./held-node.ts";

/** Calls the HTTP API as one user. It sends paths as they are, which `fetch` does not. */
export class Api {
  readonly url: string;
  readonly #login: string;

  constructor(url: string, login = "guest:guest") {
    this.url = url;
    this.#login = login;
  }

  as(login: string): Api {
    return new Api(this.url, login);
  }

  /** `line` is a method and a path below `/api/`. A string is sent as the body without a change. */
  call(
    line: string,
    body?: unknown,
    headers = {},
  ): Promise<{ status: number; json: ReturnType<typeof JSON.parse>; location: string }> {
    const [method, path] = line.split(" ");
    const options = {
      method,
      path: `/api/${path}`,
      auth: this.#login,
      headers: { "content-type": "application/json", ...headers },
    };
    return new Promise((resolve, reject) =>
      request(this.url, options, async (response) => {
        const text = Buffer.concat(await response.toArray()).toString();
        const json = text === "" ? undefined : JSON.parse(text);
        resolve({ status: response.statusCode!, json, location: response.headers.location ?? "" });
      })
        .on("error", reject)
        .end(typeof body === "string" ? body : JSON.stringify(body)),
    );
  }

  async get(path: string) {
    return (await this.call(`GET ${path}`)).json;
  }

  /** Sends the requests in order, and checks the status of each. */
  async expect(
    t: ExecutionContext,
    ...steps: readonly (readonly [status: number, line: string, body?: unknown])[]
  ) {
    for (const [status, line, body] of steps) {
      const reply = await this.call(line, body);
      t.is(reply.status, status, `${this.#login} ${line}: ${JSON.stringify(reply.json)}`);
    }
  }
}

/** Starts a broker whose nodes all serve the API, until the end of the test. */
export async function startApi(t: ExecutionContext, count = 1, options: Partial<BrokerOptions> = {}) {
  const brokers = await Brokers.start(count, options);
  const warnings: string[] = [];
  const onWarning = (text: string) => void warnings.push(text);
  const served = await Promise.all(
    brokers.nodes.map((node) => serveManagement(node, { port: 0, onWarning })),
  );
  t.teardown(async () => {
    for (const part of [...served, brokers]) await part[Symbol.asyncDispose]();
  });
  const apis = served.map(({ url }) => new Api(url));
  return { brokers, apis, api: apis[0]!, warnings };
}

/** Serves the API of a node whose log and clock are in the hands of the test, until the end of the test. */
export async function startHeldApi(t: ExecutionContext, options: Partial<BrokerOptions> = {}) {
  const node = await HeldNode.start(options, { isQuick: true });
  Object.defineProperty(node.server, "address", { value: "127.0.0.1:5672" });
  const warnings: string[] = [];
  const served = await serveManagement(node.server, {
    port: 0,
    onWarning: (text) => void warnings.push(text),
  });
  t.teardown(() => served[Symbol.asyncDispose]());
  return { node, served, api: new Api(served.url), warnings };
}
