// HTTP/1.1 on one connection. Like a transport with a secret, it uses TLS 1.3 with a pre-shared key and AES-128-GCM.
import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import type { FarEnd, NearEnd } from "./contender.ts";

const tls = { minVersion: "TLSv1.3", ciphers: "TLS_AES_128_GCM_SHA256" } as const;

interface Client {
  request(options: object): Promise<{ body: { arrayBuffer(): Promise<ArrayBuffer> } }>;
  close(): Promise<void>;
}

/** Node's own server, which echoes each request's body. */
export async function farHttps(secret: string): Promise<FarEnd> {
  const options = { ...tls, keepAliveTimeout: 600_000, pskCallback: () => Buffer.from(secret, "hex") };
  const server = createServer(options, (request, response) => {
    const chunks: Buffer[] = [];
    request
      .on("data", (chunk: Buffer) => chunks.push(chunk))
      .on("end", () => response.end(Buffer.concat(chunks)));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { address: `https://127.0.0.1:${(server.address() as AddressInfo).port}`, expect: () => {} };
}

export function nearUndici(
  Client: new (address: string, options: object) => Client,
  address: string,
  secret: string,
): NearEnd {
  const pskCallback = () => ({ psk: Buffer.from(secret, "hex"), identity: "near" });
  // The key identifies the server, which has no certificate.
  const client = new Client(address, { connect: { ...tls, pskCallback, checkServerIdentity() {} } });
  return {
    async call(bytes) {
      const { body } = await client.request({ path: "/", method: "POST", body: Buffer.alloc(bytes) });
      if ((await body.arrayBuffer()).byteLength !== bytes) throw new Error("the answer has a wrong length");
    },
    close: () => client.close(),
  };
}
