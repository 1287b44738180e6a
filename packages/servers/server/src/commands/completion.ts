import type { Command, Option } from "commander";

/** The shells for which there is a completion script. */
export type Shell = "bash" | "zsh" | "fish";

interface Flag {
  readonly name: string;
  readonly about: string;
  /** The name of the option's value; undefined for a switch. */
  readonly value: string | undefined;
  readonly choices: readonly string[];
}

interface CommandInfo {
  readonly name: string;
  readonly about: string;
  readonly flags: readonly Flag[];
  readonly choices: readonly string[];
}

const flagOf = (option: Option): Flag => ({
  name: option.long!.slice(2),
  about: option.description,
  value: option.required || option.optional ? option.name() : undefined,
  choices: option.argChoices ?? [],
});

/** The options of a command and of its subcommands. */
function flagsOf(command: Command): readonly Flag[] {
  const options = [command, ...command.commands].flatMap((one) => one.options);
  const flags = options.filter(({ hidden, long }) => !hidden && long !== undefined).map(flagOf);
  return [...new Map(flags.map((flag) => [flag.name, flag])).values()];
}

/** The commands that `--help` lists. */
function commandsOf(program: Command): readonly CommandInfo[] {
  return program
    .createHelp()
    .visibleCommands(program)
    .map((command) => ({
      name: command.name(),
      about: command.description(),
      flags: flagsOf(command),
      choices: [
        ...command.registeredArguments.flatMap(({ argChoices }) => argChoices ?? []),
        ...command.commands.map((inner) => inner.name()),
      ],
    }));
}

const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;
const dashed = ({ flags }: CommandInfo): string[] => flags.map(({ name }) => `--${name}`);

function bash(name: string, commands: readonly CommandInfo[]): string {
  const choices = commands.flatMap(({ flags }) => flags.filter((flag) => flag.choices.length > 0));
  const values = new Map(choices.map((flag) => [flag.name, flag.choices.join(" ")]));
  return `_${name}() {
  local words=
  case "\${COMP_WORDS[COMP_CWORD-1]}" in
${Array.from(values, ([flag, given]) => `    --${flag}) words=${quoted(given)} ;;`).join("\n")}
  esac
  if [[ -z $words && $COMP_CWORD -eq 1 ]]; then
    words=${quoted(commands.map((command) => command.name).join(" "))}
  elif [[ -z $words ]]; then
    case "\${COMP_WORDS[1]}" in
${commands.map((command) => `      ${command.name}) words=${quoted([...command.choices, ...dashed(command)].join(" "))} ;;`).join("\n")}
    esac
  fi
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o bashdefault -o default -F _${name} ${name}`;
}

/** Escapes brackets and colons, which separate the fields of an option. */
const inZsh = (text: string): string => text.replaceAll(/[[\]:\\]/g, "\\$&");

function zshFlag({ name, about, value, choices }: Flag): string {
  const given = choices.length > 0 ? `(${choices.join(" ")})` : "_files";
  return quoted(`--${name}[${inZsh(about)}]${value === undefined ? "" : `:${inZsh(value)}:${given}`}`);
}

function zsh(name: string, commands: readonly CommandInfo[]): string {
  return `#compdef ${name}
_${name}() {
  local -a commands=(
${commands.map((command) => `    ${quoted(`${command.name}:${inZsh(command.about)}`)}`).join("\n")}
  )
  if (( CURRENT == 2 )); then
    _describe command commands
    return
  fi
  local chosen=$words[2]
  shift words
  (( CURRENT-- ))
  case $chosen in
${commands
  .map(({ name: command, flags, choices }) => {
    const rest = quoted(`*:argument:${choices.length > 0 ? `(${choices.join(" ")})` : "_files"}`);
    return `    ${command}) _arguments ${[...flags.map(zshFlag), rest].join(" ")} ;;`;
  })
  .join("\n")}
  esac
}
compdef _${name} ${name}`;
}

function fish(name: string, commands: readonly CommandInfo[]): string {
  const begin = `complete -c ${name}`;
  return commands
    .flatMap(({ name: command, about, flags, choices }) => {
      const seen = `${begin} -n ${quoted(`__fish_seen_subcommand_from ${command}`)}`;
      return [
        `${begin} -f -n __fish_use_subcommand -a ${command} -d ${quoted(about)}`,
        ...(choices.length > 0 ? [`${seen} -f -a ${quoted(choices.join(" "))}`] : []),
        ...flags.map((flag) => {
          const value = flag.choices.length > 0 ? ` -x -a ${quoted(flag.choices.join(" "))}` : " -r";
          return `${seen} -l ${flag.name}${flag.value === undefined ? "" : value} -d ${quoted(flag.about)}`;
        }),
      ];
    })
    .join("\n");
}

/** Returns a completion script for a shell. It completes commands and options without starting this program. */
export function completion(shell: Shell, program: Command): string {
  const scripts = { bash, zsh, fish };
  return scripts[shell](program.name(), commandsOf(program));
}
