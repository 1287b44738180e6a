import type { Table } from "../../amqp/table.ts";

/**
 * Whether an exchange of the type `x-federation-upstream` passes a message on to the RabbitMQ that has declared the exchange.
 * It holds back messages that have crossed too many links or have been there before, so that they cannot circulate.
 */
export function mayCrossLink(link: Table, headers: Table): boolean {
  const hops = headers.get("x-received-from");
  if (!Array.isArray(hops)) return true;
  const hopsMax = link.get("x-max-hops");
  if ((typeof hopsMax === "number" || typeof hopsMax === "bigint") && hops.length >= hopsMax) return false;
  return !hops.some(
    (hop) =>
      hop instanceof Map &&
      hop.get("cluster-name") === link.get("x-downstream-name") &&
      hop.get("vhost") === link.get("x-downstream-vhost"),
  );
}
