import { endsWithin, errorText, systemClock } from "@coterie/node-kit";
import { type Context, Router } from "zeromq";
import { AddressInUseError, InvalidAddressError, InvalidOptionError } from "../errors.ts";
import type { ZmqSettings } from "../options.ts";
import { frameBytesMax } from "../outbox/outbox.ts";
import type { Reports } from "../sockets.ts";
import { kernelTimers, queuedMessagesMax } from "./dealer.ts";
import { giveUpOn, observe } from "./observe.ts";
import { UnreportedHandshakes } from "./unreported-handshakes.ts";
import { answerZap, zapDomain } from "./zap.ts";

/** The time limit for ZeroMQ to close the listening socket in its own thread. */
const releaseMsMax = 5_000;

/** libzmq has one time limit for a whole handshake, which takes up to five round trips. Connecting takes one. */
const handshakeMsOf = ({ connectTimeoutMs }: ZmqSettings): number => 5 * connectTimeoutMs;

/** Opens the socket that all peers connect to. `stop` resolves when its address is free again. */
export async function listen(
  context: Context,
  settings: ZmqSettings,
  reports: Reports,
): Promise<{ readonly router: Router; readonly stop: () => Promise<void> }> {
  const router = openRouter(context, settings);
  const { events } = router;
  let whyNotBound: NodeJS.ErrnoException | undefined;
  const { security } = settings;
  const { counters, foreign } = reports;
  const clock = systemClock({ keepAlive: false });
  const unreported = new UnreportedHandshakes(clock, handshakeMsOf(settings), () =>
    foreign.report("handshake"),
  );
  const released = observe(events, (event) => {
    const { type } = event;
    if (type === "bind:error") whyNotBound = event.error;
    if (type === "handshake:error:protocol" || type === "handshake:error:other") counters.refusedHandshakes++;
    if (type === "handshake:error:protocol" && event.error.code === "ERR_ZMTP_MECHANISM_MISMATCH")
      foreign.report("mechanism");
    // With security, libzmq also drops the TLS handshakes silently that other nodes try first.
    if (type === "accept" && security === undefined) unreported.accepted();
    if (type.startsWith("handshake")) unreported.ended();
  });
  let stopZap = (): void => {};
  const stop = async (): Promise<void> => {
    router.close();
    stopZap();
    unreported.stop();
    giveUpOn(events, 0);
    await endsWithin(systemClock(), released, { timeoutMs: releaseMsMax });
  };
  stopZap = await answerZap(context, security, reports).catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  try {
    await router.bind(settings.listen);
  } catch (error) {
    await stop();
    // The event contains the reason. The error thrown by the call may stem from a later ZeroMQ operation.
    const { code } = whyNotBound ?? (error as NodeJS.ErrnoException);
    if (code === "EADDRINUSE") throw new AddressInUseError(settings.listen, { cause: error });
    throw new InvalidAddressError(settings.listen, "ZeroMQ cannot listen there", { cause: error });
  }
  return { router, stop };
}

function openRouter(context: Context, settings: ZmqSettings): Router {
  const { security } = settings;
  try {
    return new Router({
      context,
      linger: 0,
      // A plain DEALER reconnects with the same routing id.
      handover: true,
      mandatory: true,
      sendTimeout: 0,
      sendHighWaterMark: queuedMessagesMax,
      // No limit, so that reading never stops: libzmq 4.3.5 aborts the process when it finds a peer's heartbeat on a
      // connection that broke while reading was stopped. Each link limits its own bytes in flight.
      receiveHighWaterMark: 0,
      // If a message is longer than this, ZeroMQ closes the connection without allocating memory for the message. Frames that
      // are too long but within this limit are received, counted and dropped.
      maxMessageSize: frameBytesMax(settings.limits) * 2,
      handshakeInterval: handshakeMsOf(settings),
      // With IPv6, ZeroMQ would report 127.0.0.1 as an IPv6 address.
      ipv6: settings.listen.startsWith("tcp://["),
      // The sender knows the round trip, so it decides first that a connection has failed.
      ...kernelTimers(settings, settings.heartbeatTimeoutMs),
      zapDomain,
      ...(security && { curveServer: true, curveSecretKey: security.secretKey }),
    });
  } catch (error) {
    throw new InvalidOptionError(`ZeroMQ rejects the options: ${errorText(error)}`, { cause: error });
  }
}
