/** Reply codes with the names that RabbitMQ writes into error texts. Some clients search the texts for these names. */
const names: Readonly<Record<number, string>> = {
  320: "CONNECTION_FORCED",
  403: "ACCESS_REFUSED",
  404: "NOT_FOUND",
  405: "RESOURCE_LOCKED",
  406: "PRECONDITION_FAILED",
  501: "FRAME_ERROR",
  503: "COMMAND_INVALID",
  504: "CHANNEL_ERROR",
  505: "UNEXPECTED_FRAME",
  530: "NOT_ALLOWED",
  540: "NOT_IMPLEMENTED",
};

/** Codes from 501 on close the connection. Lower codes, except 320, close only the channel. */
const firstHard = 501;

/** A client's request has failed. Depending on the reply code, the client's channel or its connection is closed. */
export class AmqpError extends Error {
  readonly code: number;
  override readonly name = "AmqpError";

  constructor(code: number, words: string) {
    super(`${names[code]} - ${words}`);
    this.code = code;
  }

  get endsConnection(): boolean {
    return this.code >= firstHard || this.code === 320;
  }
}

/** The received bytes violate the protocol. */
export class MalformedError extends AmqpError {
  constructor(why: string, code = 501) {
    super(code, `invalid AMQP 0-9-1: ${why}`);
  }
}
