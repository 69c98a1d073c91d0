/** Command prefixes that restrict a Linux process. Each replaces itself with the command, which keeps its pid. */

/** Runs a command in a network namespace with the interfaces `lo` and `eth0`, after the given `ip` commands. */
export function inNamespace(...setup: readonly string[]): string[] {
  const links = [
    'link add eth0 type veth peer name end0',
    ...['lo', 'eth0', 'end0'].map((name) => `link set ${name} up`),
  ]
  const script = [...links, ...setup].map((command) => `ip ${command}`).join(' && ')
  return ['unshare', '--net', 'sh', '-c', `${script} && exec "$@"`, 'sh']
}

const [SYS_SOCKET, SYS_PRCTL] = process.arch === 'arm64' ? [198, 167] : [41, 157]
const [LOAD, JUMP_IF_EQUAL, RETURN] = [0x20, 0x15, 0x06]
const [SYSCALL_NUMBER, FIRST_ARGUMENT] = [0, 16]
const [RET_ERRNO, RET_ALLOW] = [0x5_0000, 0x7fff_0000]
const [PR_SET_SECCOMP, MODE_FILTER] = [22, 2]
const AF_NETLINK = 16
const EAFNOSUPPORT = 97

/** A BPF program for seccomp(2). Each instruction has an operation, two jump offsets and an operand. */
const filter = [
  [LOAD, 0, 0, SYSCALL_NUMBER],
  [JUMP_IF_EQUAL, 0, 3, SYS_SOCKET],
  [LOAD, 0, 0, FIRST_ARGUMENT],
  [JUMP_IF_EQUAL, 0, 1, AF_NETLINK],
  [RETURN, 0, 0, RET_ERRNO | EAFNOSUPPORT],
  [RETURN, 0, 0, RET_ALLOW],
]

/** Denies netlink sockets, as systemd's `RestrictAddressFamilies` does. Perl is part of every Debian system. */
export const withoutNetlink: readonly string[] = [
  'perl',
  '-e',
  `$filter = pack '(SCCL)*', ${filter.flat()};
   $program = pack 'Sx6P', ${filter.length}, $filter;
   syscall(${SYS_PRCTL}, ${PR_SET_SECCOMP}, ${MODE_FILTER}, $program) == 0 or die "seccomp: $!";
   exec @ARGV`,
]
