// The arguments and results of the gateway's methods. Within a major release, fields may only be added.
import type { RemoteLog } from "@coterie/service-kit/internal/remote";
import type { Answer, Command, Query, Result } from "../core/commands.ts";
import type { MessageNews } from "../core/history/life.ts";
import type { QueueSettings } from "../core/settings/settings.ts";
import type { Delivered } from "../node/delivery/delivery.ts";
import type { DeliveryRow } from "./delivery-rows.ts";

/** The answer to a query, with the gateway's times. */
export interface TimedAnswer {
  readonly answer: Answer;
  readonly logTime: number;
  readonly wall: number;
}

export type GatewayLog = RemoteLog<Command, Result, Query, TimedAnswer>;

/** The argument of `deliveries`. */
export interface Cursor {
  readonly session: number;
  /** The number of the latest delivery that the client has got. */
  readonly after: number;
}

/** The result of `deliveries`, which is null if the session has ended. */
export interface News<Delivery = DeliveryRow> {
  readonly after: number;
  readonly delivered: readonly Delivery[];
  /** The settings of the messages' queues, without their subjects. */
  readonly settings: ReadonlyMap<string, QueueSettings>;
  /** The deliveries that the group has ended, because they took too long. */
  readonly overdue: readonly Pick<Delivered, "id" | "attempt">[];
  /** The deliveries that should not start, because later puts have replaced their messages. */
  readonly superseded?: readonly Pick<Delivered, "id" | "attempt">[];
  /** The deliveries whose messages were cancelled. */
  readonly cancelled?: readonly Pick<Delivered, "id" | "attempt">[];
  /** If the gateway may have missed changes: the ids of all earlier deliveries that have not ended. */
  readonly held?: readonly number[];
}

/** The result of `lookUp`. */
export interface LookedUp {
  /** Whether the queue exists with the given options. */
  readonly isOpen: boolean;
  /** Without the subjects. */
  readonly settings: QueueSettings | undefined;
  /** False if the client's token does not allow consuming. */
  readonly mayConsume?: boolean;
}

/** The result of `outcomes`. */
export interface OutcomesPage {
  /** Whether the gateway has just begun this feed. The client must then pass all messages that it awaits to `follow`. */
  readonly isNew: boolean;
  readonly news: readonly MessageNews[];
  /** The messages that the client may not read. */
  readonly denied: readonly number[];
}
