import type { Listener } from "../node/broker.ts";
import { listen } from "../node/connections/listen.ts";
import type { Server } from "../node/server.ts";
import type { MqttOptions } from "../options.ts";
import { MqttConnection } from "./mqtt-connection.ts";

export function startMqtt(server: Server, options: Required<MqttOptions>): Promise<Listener> {
  return listen(options, server.certificates, (socket) => {
    if (server.isCrowded) socket.destroy();
    else server.add(new MqttConnection(server, socket, options.sessionSecondsMax));
  });
}
