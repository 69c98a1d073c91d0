/** The API server of Kubernetes with its etcd: no nodes, no controllers. */
import { generateKeyPairSync } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { HOST, programOf, ServerProcess, temporaryFolder } from '@hearsay/test-kit/processes/programs.ts'
import { startEtcd } from '@hearsay/test-kit/servers/etcd.ts'
import {
  CoordinationV1Api,
  Health,
  KubeConfig,
  loadAllYaml,
  RbacAuthorizationV1Api,
  type V1Role,
  type V1RoleBinding,
} from '@kubernetes/client-node'
import { sectionOf } from '../readme.ts'

const READY_MS = 300_000
/** The name, the number and the group of each user in Kubernetes. The token is the key. */
const users = {
  admin: 'admin,1,system:masters',
  app: 'system:serviceaccount:default:default,2',
  reader: 'reader,3',
  stranger: 'stranger,4',
}

/**
 * A test user. `app` has the role from the README, `reader` cannot list or watch, and `stranger` has no permissions.
 */
export type User = keyof typeof users

/** A Kubernetes API server for tests. */
export interface Kubernetes {
  readonly api: ServerProcess
  readonly url: string
  /** Path of the server's certificate file, which includes the CA certificate. */
  readonly certificates: string
  configOf(user: User, server?: string): KubeConfig
  /** Returns the path of a kubeconfig file for the user. */
  fileOf(user: User): string
  readonly leases: CoordinationV1Api
  /** Starts the API server, and resolves when it is ready. */
  start(): Promise<void>
  stop(): Promise<void>
}

export async function startKubernetes(): Promise<Kubernetes> {
  const apiServer = programOf('kube-apiserver', { conda: ['kubernetes-server'] })
  const folder = temporaryFolder()
  const file = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text)
    return join(folder, name)
  }
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  const key = file('accounts.key', privateKey.export({ type: 'pkcs1', format: 'pem' }).toString())
  const tokens = Object.entries(users).map((user) => `${user.join()}\n`)
  const etcd = await startEtcd()
  const port = await freePort()
  const api = new ServerProcess({
    file: apiServer,
    args: [
      `--etcd-servers=http://${HOST}:${etcd.port}`,
      `--bind-address=${HOST}`,
      `--advertise-address=${HOST}`,
      `--secure-port=${port}`,
      // The server generates its certificate in this folder.
      `--cert-dir=${folder}`,
      `--token-auth-file=${file('tokens.csv', tokens.join(''))}`,
      '--authorization-mode=RBAC',
      `--service-account-issuer=https://${HOST}/`,
      `--service-account-key-file=${key}`,
      `--service-account-signing-key-file=${key}`,
      '--service-cluster-ip-range=10.0.0.0/24',
      // This plugin would wait for a service account that only a controller creates.
      '--disable-admission-plugins=ServiceAccount',
    ],
    port,
  })
  const url = `https://${HOST}:${port}`
  const configOf = (user: User, server = url): KubeConfig => {
    const config = new KubeConfig()
    const isPlain = server.startsWith('http:')
    const cluster = { name: 'test', server, skipTLSVerify: isPlain, caFile: join(folder, 'apiserver.crt') }
    config.loadFromClusterAndUser(cluster, { name: user, token: user })
    return config
  }
  const server: Kubernetes = {
    api,
    url,
    certificates: join(folder, 'apiserver.crt'),
    configOf,
    fileOf: (user) => file(`${user}.json`, configOf(user).exportConfig()),
    leases: configOf('admin').makeApiClient(CoordinationV1Api),
    async start() {
      await api.start()
      const health = new Health(configOf('admin'))
      const isReady = (): Promise<boolean> => health.readyz({}).catch(() => false)
      for (const started = performance.now(); !(await isReady()); await sleep(50))
        if (performance.now() - started > READY_MS) throw new Error('the API server does not become ready')
    },
    async stop() {
      await api.stop('SIGKILL')
      await etcd.stop('SIGKILL')
    },
  }
  await server.start()
  await allow(configOf('admin'))
  return server
}

/** Gives `app` the role of the README, and `reader` a part of it. */
async function allow(config: KubeConfig): Promise<void> {
  const roles = config.makeApiClient(RbacAuthorizationV1Api)
  const yaml = /^```yaml\n([\s\S]*?)^```$/m.exec(sectionOf('Kubernetes'))![1]!
  const [role, binding] = loadAllYaml(yaml) as [V1Role, V1RoleBinding]
  const namespace = 'default'
  await roles.createNamespacedRole({ namespace, body: role })
  await roles.createNamespacedRoleBinding({ namespace, body: binding })
  const metadata = { name: 'reader' }
  const rules = [{ ...role.rules![0]!, verbs: ['get', 'create', 'update'] }]
  await roles.createNamespacedRole({ namespace, body: { metadata, rules } })
  const roleRef = { ...binding.roleRef, name: 'reader' }
  const subjects = [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: 'reader' }]
  await roles.createNamespacedRoleBinding({ namespace, body: { metadata, roleRef, subjects } })
}
