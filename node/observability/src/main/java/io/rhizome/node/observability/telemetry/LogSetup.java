// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import ch.qos.logback.core.spi.ContextAwareBase;
import java.util.Map;

/**
 * Configures Logback in code, because parsing XML adds half a second to every command. {@code
 * -Dlogback.configurationFile} takes precedence. The level comes from {@code RHIZOME_LOG}, or else
 * from the property {@code rhizome.log}, which the CLI sets to {@code warn} for all commands but
 * {@code up}.
 */
@ConfiguratorRank(ConfiguratorRank.CUSTOM_HIGH_PRIORITY)
public final class LogSetup extends ContextAwareBase implements Configurator {
  private static final String PATTERN = "%d{HH:mm:ss.SSS} %-5level %logger{0}: %msg%n";

  /** Libraries log only warnings and errors. */
  private static final Map<String, Level> LIBRARIES =
      Map.ofEntries(
          Map.entry("io.netty", Level.WARN),
          // MacAddressUtil warns if there is no network card, and then makes up an id, which serves
          // as well.
          Map.entry("io.netty.util.internal.MacAddressUtil", Level.ERROR),
          Map.entry("io.grpc", Level.WARN),
          // NettyServerStream logs each refused message with its stack.
          Map.entry("io.grpc.netty.NettyServerStream", Level.ERROR),
          // NettyServerHandler does so for each client that leaves before its answer is written.
          Map.entry("io.grpc.netty.NettyServerHandler", Level.ERROR),
          Map.entry("io.atomix", Level.WARN),
          // Without a majority, FollowerRole warns of each failed poll, several times a second.
          Map.entry("io.atomix.protocols.raft.roles.FollowerRole", Level.ERROR),
          // Atomix logs each change of role under the name of Voter's subclass of its context.
          Map.entry("io.rhizome.node.policy.raft.Voter$1", Level.WARN),
          // JmDNS logs stack traces if multicast is blocked. LanDiscovery says that once.
          Map.entry("javax.jmdns", Level.OFF),
          // The classes that use Ignite log its failures.
          Map.entry("org.apache.ignite", Level.OFF),
          // Ignite names the logger of a plug-in after its class.
          Map.entry("io.rhizome.node.jobs.ignite.SiteSettings$DiscoveryWithoutOptions", Level.OFF),
          Map.entry("ai.djl", Level.WARN),
          Map.entry("com.linecorp", Level.WARN),
          // HttpServerPipelineConfigurator logs each client that does not speak TLS, with its
          // stack.
          Map.entry("com.linecorp.armeria.server.HttpServerPipelineConfigurator", Level.ERROR),
          // HttpClientPipelineConfigurator does so for each refusal by a proxy, which the request
          // reports.
          Map.entry("com.linecorp.armeria.client.HttpClientPipelineConfigurator", Level.ERROR),
          // AbstractHttp2ConnectionHandler logs each client that breaks the rules of HTTP/2,
          // likewise.
          Map.entry(
              "com.linecorp.armeria.internal.common.AbstractHttp2ConnectionHandler", Level.ERROR),
          // BatchSpanProcessor logs dropped spans at every batch; rhizome_spans_total counts them.
          Map.entry("io.opentelemetry.sdk.trace", Level.ERROR));

  @Override
  public ExecutionStatus configure(LoggerContext context) {
    if (System.getProperty("logback.configurationFile") != null) {
      return ExecutionStatus.INVOKE_NEXT_IF_ANY;
    }
    PatternLayoutEncoder encoder = new PatternLayoutEncoder();
    encoder.setContext(context);
    encoder.setPattern(PATTERN);
    encoder.start();
    LIBRARIES.forEach((name, level) -> context.getLogger(name).setLevel(level));
    context.addTurboFilter(new RefusedMessageFilter());
    Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    root.setLevel(level());
    root.addAppender(LogFormat.appender(context, LogFormat.TEXT, encoder));
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }

  private static Level level() {
    String level = System.getenv("RHIZOME_LOG");
    return Level.toLevel(level == null ? System.getProperty("rhizome.log") : level, Level.INFO);
  }
}
