import { type Context, Dealer } from "zeromq";
import type { ZmqSettings } from "../options.ts";
import { frameBytesMax } from "../outbox/outbox.ts";
import { answerBytesMax, type DealerOptions } from "../sockets.ts";

/**
 * A pause that never ends, because the link closes a broken socket at once. If reconnecting is turned off instead, libzmq 4.3.5
 * lists the network interfaces when a connection breaks, and aborts the process if there is no free file descriptor for that.
 */
const neverMs = 1_000_000_000;

/** More than a window's frames and questions, and the answers to the other direction. libzmq frees half of it at a time. */
export const queuedMessagesMax = 16_384;

/** The longest keepalive time that the kernel accepts, in seconds. */
const keepaliveMax = 32_767;

/**
 * Lets the kernel detect a dead peer machine. On an idle connection, the kernel sends probes after two thirds of the timeout
 * and closes the connection after three unanswered probes. On a busy connection (not on macOS), it closes the connection if
 * nothing was acknowledged during the timeout plus `graceMs`.
 */
export function kernelTimers({ heartbeatTimeoutMs }: ZmqSettings, graceMs: number): Partial<Dealer> {
  const third = Math.min(Math.max(1, Math.round(heartbeatTimeoutMs / 3_000)), keepaliveMax >> 1);
  return {
    tcpKeepalive: 1,
    tcpKeepaliveIdle: 2 * third,
    tcpKeepaliveInterval: third,
    tcpKeepaliveCount: 3,
    tcpMaxRetransmitTimeout: heartbeatTimeoutMs + graceMs,
  };
}

/**
 * Creates a socket for one connection. It has no ZeroMQ heartbeats: libzmq 4.3.5 aborts the process when a heartbeat is due
 * on a connection that broke while reading was stopped.
 */
export function openDealer(
  context: Context,
  settings: ZmqSettings,
  { routingId, serverKey, connectMs = settings.connectTimeoutMs, stalledMs = 0, isCarrier }: DealerOptions,
): Dealer {
  const { security } = settings;
  return new Dealer({
    context,
    ...(routingId !== undefined && { routingId }),
    linger: 0,
    // Messages to an unreachable peer wait in the bounded outbox, not in ZeroMQ.
    immediate: true,
    ipv6: true,
    sendTimeout: -1,
    // Never reached, because the window of the link allows fewer messages in flight.
    sendHighWaterMark: queuedMessagesMax,
    receiveHighWaterMark: isCarrier ? queuedMessagesMax : 1_000,
    maxMessageSize: Math.max(answerBytesMax, isCarrier ? frameBytesMax(settings.limits) * 2 : 0),
    reconnectInterval: neverMs,
    connectTimeout: Math.ceil(connectMs),
    // The link limits the handshake.
    handshakeInterval: 0,
    ...kernelTimers(settings, Math.ceil(stalledMs + 2 * (connectMs - settings.connectTimeoutMs))),
    ...(security &&
      serverKey !== undefined && {
        curveServerKey: serverKey,
        curvePublicKey: security.publicKey,
        curveSecretKey: security.secretKey,
      }),
  });
}
