/** Variables of `openCluster` and of RabbitMQ's images, each with the flag that replaces it. */
const flagOfVariable: Readonly<Record<string, string>> = {
  COTERIE_DATA: "--data",
  COTERIE_SECRET: "--secret-file",
  COTERIE_PREVIOUS_SECRET: "the file FILE.previous next to --secret-file FILE",
  COTERIE_SEEDS: "--peers",
  RABBITMQ_DEFAULT_USER: "--user-file",
  RABBITMQ_DEFAULT_PASS: "--user-file",
  RABBITMQ_DEFAULT_VHOST: "--vhost",
  RABBITMQ_USERNAME: "--user-file",
  RABBITMQ_PASSWORD: "--user-file",
  RABBITMQ_ERLANG_COOKIE: "--secret-file",
  RABBITMQ_MNESIA_BASE: "--data",
  RABBITMQ_MNESIA_DIR: "--data",
  RABBITMQ_NODE_PORT: "--port",
  RABBITMQ_NODE_IP_ADDRESS: "--address",
  RABBITMQ_NODENAME: "--id",
  RABBITMQ_CONFIG_FILE: "the flags that --help lists",
};

/**
 * The broker reads no environment variables. Returns a warning for each one that was probably meant for it. Throws for a variable of
 * `openCluster` without its flag. With the flag, the variable may be meant for another program.
 */
export function checkVariables(
  variables: Readonly<Record<string, string | undefined>>,
  args: readonly string[],
): string[] {
  const has = (flag: string): boolean => args.some((arg) => arg.split("=")[0] === flag);
  const isReplaced: Readonly<Record<string, boolean>> = {
    COTERIE_DATA: has("--data"),
    COTERIE_SECRET: has("--secret-file") || has("--insecure"),
    COTERIE_SEEDS: has("--peers"),
  };
  return Object.entries(flagOfVariable)
    .filter(([name]) => variables[name])
    .map(([name, flag]) => {
      if (isReplaced[name] === false)
        throw new Error(`The broker does not read ${name}. Use ${flag}, or unset the variable.`);
      return `The variable ${name} is ignored. Use ${flag} instead.`;
    });
}
