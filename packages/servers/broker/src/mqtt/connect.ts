import type { Socket } from "node:net";
import { isLoopback } from "@coterie/node-kit/web-server";
import type { IConnectPacket } from "mqtt-packet";
import type { Arguments } from "../amqp/methods.ts";
import type { Content } from "../core/model.ts";
import { subscriptionQueue } from "../core/mqtt/names.ts";
import type { Login } from "../node/access/logins.ts";
import type { Server } from "../node/server.ts";
import { fromMqtt } from "./messages.ts";
import { MqttRefusal, reason } from "./reasons.ts";
import { nameBytesMax, routingKeyOf } from "./topics.ts";

const clientIdBytesMax = nameBytesMax - subscriptionQueue("", 1).length;

/** A CONNECT packet as a request to the log. */
export interface SessionRequest {
  readonly args: Arguments<"mqtt.connect">;
  readonly will: Content | undefined;
}

/** Validates a CONNECT packet. Throws `MqttRefusal`. */
export function sessionRequest(server: Server, packet: IConnectPacket, secondsMax: number): SessionRequest {
  const { protocolVersion, clean: isClean = true, will, properties = {} } = packet;
  const isVersion5 = protocolVersion === 5;
  if (properties.authenticationMethod !== undefined)
    throw new MqttRefusal(reason.badAuthenticationMethod, "Log in with a password or a certificate.");
  if (properties.receiveMaximum === 0 || properties.maximumPacketSize === 0)
    throw new MqttRefusal(reason.protocolError, "Receive Maximum and Maximum Packet Size cannot be 0.");
  if (packet.clientId === "" && !isClean && !isVersion5)
    throw new MqttRefusal(reason.clientIdentifierNotValid, "A persistent session needs a client id.");
  if (Buffer.byteLength(packet.clientId) > clientIdBytesMax || packet.clientId.includes("\0"))
    throw new MqttRefusal(
      reason.clientIdentifierNotValid,
      `A client id can have at most ${clientIdBytesMax} bytes, and no null character.`,
    );
  if ((will?.qos ?? 0) > 2) throw new MqttRefusal(reason.malformedPacket, "The will has an invalid QoS.");
  if (will?.qos === 2 && isVersion5) throw new MqttRefusal(reason.qosNotSupported, "Use QoS 0 or 1.");
  const wanted = isVersion5 ? (properties.sessionExpiryInterval ?? 0) : isClean ? 0 : secondsMax;
  const args = {
    clientId: packet.clientId || server.newSalt(),
    isClean,
    expirySeconds: Math.min(wanted, secondsMax),
    willKey: will === undefined ? "" : routingKeyOf(will.topic),
    willRetain: will?.retain === true,
    willDelaySeconds: will?.properties?.willDelayInterval ?? 0,
  };
  return { args, will: will && fromMqtt(will, server.clock.wall()) };
}

/**
 * As in RabbitMQ, the user name `vhost:user` selects a vhost, and clients without a user name are `guest`, unless they have a
 * certificate. Throws `MqttRefusal`.
 */
export async function logIn(
  { logins }: Server,
  socket: Socket,
  { username, password }: IConnectPacket,
): Promise<{ readonly login: Login; readonly vhost: string }> {
  const colon = username?.lastIndexOf(":") ?? -1;
  const vhost = colon < 0 ? "/" : username!.slice(0, colon);
  const isLocal = isLoopback(socket.remoteAddress ?? "");
  const login =
    username === undefined && password === undefined
      ? (logins.certified(socket) ?? (await logins.verify({ user: "guest", password: "guest", isLocal })))
      : await logins.verify({
          user: username?.slice(colon + 1) ?? "",
          password: String(password ?? ""),
          isLocal,
        });
  if (login === undefined)
    throw new MqttRefusal(reason.badUserNameOrPassword, "The user name or the password is wrong.");
  if (Buffer.byteLength(vhost) > nameBytesMax)
    throw new MqttRefusal(reason.notAuthorized, "There is no vhost with this name.");
  return { login, vhost };
}
