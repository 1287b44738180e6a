/** Reason codes of MQTT 5. */
export const reason = {
  success: 0x00,
  disconnectWithWill: 0x04,
  noMatchingSubscribers: 0x10,
  noSubscriptionExisted: 0x11,
  unspecifiedError: 0x80,
  malformedPacket: 0x81,
  protocolError: 0x82,
  implementationSpecificError: 0x83,
  unsupportedProtocolVersion: 0x84,
  clientIdentifierNotValid: 0x85,
  badUserNameOrPassword: 0x86,
  notAuthorized: 0x87,
  serverUnavailable: 0x88,
  serverShuttingDown: 0x8b,
  badAuthenticationMethod: 0x8c,
  keepAliveTimeout: 0x8d,
  sessionTakenOver: 0x8e,
  topicFilterInvalid: 0x8f,
  topicNameInvalid: 0x90,
  topicAliasInvalid: 0x94,
  packetTooLarge: 0x95,
  quotaExceeded: 0x97,
  administrativeAction: 0x98,
  qosNotSupported: 0x9b,
  sharedSubscriptionsNotSupported: 0x9e,
} as const;

/** The return codes of CONNACK in MQTT 3, by reason code. For other reasons, MQTT 3 only closes the connection. */
export const returnCodes: Readonly<Record<number, number>> = {
  [reason.unsupportedProtocolVersion]: 1,
  [reason.clientIdentifierNotValid]: 2,
  [reason.serverUnavailable]: 3,
  [reason.badUserNameOrPassword]: 4,
  [reason.notAuthorized]: 5,
};

/** The broker refuses a client's packet, and closes the connection. */
export class MqttRefusal extends Error {
  override readonly name = "MqttRefusal";
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}
