// Programs outside Jest import this file too, so nothing here may import @jest/globals. See ./suites.ts for that.
export { VirtualClock } from './clock.ts';
export { DOCKER, DOCKER_COMPOSE, HELM, IMAGE_COMMIT, laneEngine } from './containers/lane.ts';
export { acquireBinary, findBinary, type Program, program, TOOLS_CACHE } from './launch/binary.ts';
export { type Certificates, createCertificates, issueCertificate, type KeyPair } from './launch/certificates.ts';
export { withFileLock } from './launch/file-lock.ts';
export { expectOwnNamespaces, ownNamespaces } from './launch/namespaces.ts';
export { type Output } from './launch/output.ts';
export { freePort, freePorts, httpOk, portOpen } from './launch/ports.ts';
export { type Exit, launch, LaunchedProcess, type LaunchOptions, runToEnd } from './launch/process.ts';
export { availability, type Requirement } from './launch/requirement.ts';
export { seenBy, smallFileSystem, withSmallFileSystem } from './launch/small-file-system.ts';
export { TcpBalancer } from './launch/tcp-balancer.ts';
export { projectVolume } from './launch/projected-volume.ts';
export { memoryDir, tempDir, type TempDir } from './launch/temp-dir.ts';
export { delay, WAIT_TIMEOUT_MS, settlesWithin, until, type UntilOptions, untilPasses } from './until.ts';
export { Excuses, mostLapses } from './excuses.ts';
export { floorText, type FloorViolation, judgeFloor } from './floor/judge-floor.ts';
export { type Delivered, intervalOf, keptOf, type PairRun, type SeriesRun } from './floor/run.ts';
export { describeMachine, type Machine, machineText } from './machine.ts';
export { ROOT } from './runner/command.ts';
export { type DocumentedRoute, documentedRoutes } from './tandem/documented-routes.ts';
export { withExtraCertificates } from './runner/extra-certificates.ts';
export { Random, testCases, testRuns, testSeed } from './random.ts';
export { acquireKafka, kafka, type Kafka, kafkaProcess, uniquePrefix } from './kafka/acquire.ts';
export { KafkaCluster, withKafkaAdmin } from './kafka/cluster.ts';
export { startKafkaContainer } from './kafka/container.ts';
export { KAFKA_VERSIONS, kafkaDependencies, mavenArtifacts } from './kafka/artifacts.ts';
export { KafkaProcess, runKafkaClass, startKafka } from './kafka/process.ts';
export { type RefusableApi, RETRIABLE_ERRORS } from './kafka/error-fields.ts';
export { type KafkaApi, KafkaProxy, REFUSABLE_APIS } from './kafka/proxy.ts';
export { type KafkaSecurity, type SecuredListener, unsignedToken } from './kafka/security.ts';
export { alertmanager34, alertmanager35, amtool34, launchAlertmanager } from './peers/alertmanager.ts';
export {
  blackboxExporter,
  launchBlackboxExporter,
  launchNodeExporter,
  launchPushgateway,
  nodeExporter,
  pushgateway,
} from './peers/exporters.ts';
export { launchPrometheus, prometheus, prometheus3, type PrometheusPeer } from './peers/prometheus.ts';
export { type Peer, programVersion } from './peers/peer.ts';
export {
  askPromtool,
  promtool3,
  type PromtoolQuestion,
  type PromtoolResult,
  runPromtool,
  runPromtoolOn,
} from './peers/promtool.ts';
export {
  checkWithVmagent,
  launchVictoriaMetrics,
  launchVmagent,
  victoriaMetrics,
  type VictoriaMetricsPeer,
  vmagent,
  vmagent150,
} from './peers/victoria-metrics.ts';
export { digest } from './peers/answer-store.ts';
export { HttpProxy } from './peers/http-proxy.ts';
export { type ReceivedRequest, type ScriptedAnswer, ScriptedServer } from './peers/scripted-server.ts';
export { TokenServer } from './peers/token-server.ts';
export { Webhook, type WebhookBehaviour, type WebhookDelivery } from './peers/webhook.ts';
export { type RedisCluster, startRedisCluster } from './redis/cluster.ts';
export { type RedisAddress, redisCommand } from './redis/command.ts';
export { type RedisContainer, startRedisContainer } from './redis/container.ts';
export { type RedisSentinels, startRedisSentinels } from './redis/sentinel.ts';
export { type RedisServer, redisServer, startRedisServer } from './redis/server.ts';
export {
  acquireRedis,
  redis,
  type RedisEndpoint,
  type RedisWithTls,
  type RedisWithUser,
  startRedisWithTls,
  startRedisWithUser,
} from './redis/standalone.ts';
export {
  type Inbox,
  type InboxOptions,
  launchMailServer,
  type MailServer,
  type ReceivedMail,
} from './smtp/mail-server.ts';
export {
  alertsConfiguration,
  AlertsFleet,
  type AlertsFleetOptions,
  attemptsOf,
  postAlert,
  type ShownDecision,
  fetchDecisions,
} from './tandem/alerts-fleet.ts';
export { type AlertsPeer, type AlertsPeerOptions, launchAlerts } from './tandem/launch-alerts.ts';
export {
  createTopics,
  launchSink,
  launchTandem,
  runTandem,
  STOP_TIMEOUT_MS,
  TANDEM,
  type TandemOptions,
  type TandemPeer,
  withoutTestVariables,
} from './tandem/launch-tandem.ts';
