export const protocolHeader: Uint8Array = Buffer.from("AMQP\0\0\t\x01", "latin1");
/** Some clients send this older header for the same protocol version. */
export const olderProtocolHeader: Uint8Array = Buffer.from("AMQP\x01\x01\0\t", "latin1");

/** Whether a protocol header is for AMQP 1.0, with or without SASL. */
export function isAmqp1(header: Buffer): boolean {
  return ["AMQP\0\x01\0", "AMQP\x03\x01\0"].includes(header.toString("latin1", 0, 7));
}
