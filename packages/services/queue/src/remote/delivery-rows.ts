// The names of a delivery's fields take longer to encode than its values, so a gateway sends lists. New fields go to the end.
import type { Delivered } from "../node/delivery/delivery.ts";

export type DeliveryRow = readonly unknown[];

export function rowOf(one: Delivered): DeliveryRow {
  return [
    one.id,
    one.queue,
    one.body,
    one.priority,
    one.key,
    one.subject,
    one.death,
    one.parent,
    one.children,
    one.failures,
    one.lost,
    one.error,
    one.putAt,
    one.session,
    one.consumer,
    one.turn,
    one.attempt,
    one.availableAt,
    one.isCancelled,
    one.life,
    one.putId,
    one.losses,
    one.attemptsMax,
    one.declined,
  ];
}

export function fromRow(row: DeliveryRow): Delivered {
  return {
    id: row[0],
    queue: row[1],
    body: row[2],
    priority: row[3],
    key: row[4],
    subject: row[5],
    death: row[6],
    parent: row[7],
    children: row[8],
    failures: row[9],
    lost: row[10],
    error: row[11],
    putAt: row[12],
    session: row[13],
    consumer: row[14],
    turn: row[15],
    attempt: row[16],
    availableAt: row[17],
    isCancelled: row[18],
    life: row[19],
    putId: row[20],
    losses: row[21],
    attemptsMax: row[22],
    declined: row[23],
  } satisfies Record<keyof Delivered, unknown> as Delivered;
}
