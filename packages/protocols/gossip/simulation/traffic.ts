import { type Host, withHost, withTransport } from "@coterie/host";

/** The bytes that a process has received. */
export interface Traffic {
  bytes: number;
}

/** A host that adds the size of each received message to `traffic`. */
export function withTraffic(host: Host, traffic: Traffic): Host {
  const open: Host["transport"]["open"] = (name, codec, options) => {
    const decode: typeof codec.decode = (bytes) => {
      traffic.bytes += bytes.length;
      return codec.decode(bytes);
    };
    return host.transport.open(
      name,
      { encode: (message, writer) => codec.encode(message, writer), decode },
      options,
    );
  };
  return withHost(host, { transport: withTransport(host.transport, { open }) });
}
