// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import io.netty.handler.ssl.SslContext;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.mesh.discovery.ContainerNetworks;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.models.names.NamedModels;
import io.rhizome.node.policy.access.CallerAccount;
import io.rhizome.node.policy.access.LocalCallers;
import io.rhizome.node.policy.access.PortAuthenticator;
import io.rhizome.node.serving.api.ModelControl;
import io.rhizome.node.serving.ports.grpc.AdminChannels;
import io.rhizome.node.serving.ports.grpc.ApiServer;
import io.rhizome.node.serving.ports.grpc.CommandRelay;
import io.rhizome.node.serving.ports.grpc.InferenceService;
import io.rhizome.node.serving.ports.grpc.RelayedCommands;
import io.rhizome.node.serving.ports.rest.ClientRoutes;
import io.rhizome.node.serving.ports.rest.RestRoutes;
import io.rhizome.node.serving.ports.rest.RestServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Wires the public gRPC and HTTP ports. */
final class ApiWiring {
  private final NodeConfig config;
  private final ClusterWiring cluster;
  private final PolicyWiring policy;
  private final ServingWiring requests;
  private final BooleanSupplier ready;
  private final List<Feature> features;
  private final List<PublicService> services;
  private final ModelControl control;
  private final AdminChannels adminChannels;
  private final RelayedCommands commands;

  ApiWiring(
      ClusterWiring cluster,
      PolicyWiring policy,
      ServingWiring requests,
      List<Feature> features,
      BooleanSupplier ready)
      throws IOException {
    this.config = cluster.config;
    this.cluster = cluster;
    this.policy = policy;
    this.requests = requests;
    this.features = features;
    this.ready = ready;
    NamedModels named =
        new NamedModels(requests.local.models(), requests.names, requests.serving.missing());
    control =
        new ModelControl(
            config.allowModelControl(),
            name -> named.load(name, 0, null, progress -> {}).thenAccept(loaded -> {}),
            name -> named.unload(name, 0).thenAccept(count -> {}));
    services = features.stream().flatMap(feature -> feature.publicServices().stream()).toList();
    adminChannels = cluster.shutdown.add(new AdminChannels(cluster.id, cluster.channels::to));
    adminChannels.serve(services, cluster.proofs, cluster.blocking);
    commands = new RelayedCommands(services);
    cluster.blocking.execute(CallerAccount::prepare);
  }

  /** The operators' calls that peers may relay to the mesh port. */
  List<PeerService> peerServices() {
    return commands.peerServices(cluster.proofs);
  }

  ApiServer startGrpc() throws IOException {
    InferenceService inference =
        new InferenceService(
            policy.access, requests.serving, requests.served, requests.ingress, control, ready);
    List<PublicService> all = new ArrayList<>(services);
    all.add(PublicService.of(inference::definition, InferenceService.PERMISSIONS));
    CommandRelay relay =
        new CommandRelay(
            commands, adminChannels, model -> member -> policy.routing.checkRelay(model, member));
    all.add(PublicService.of(relay, CommandRelay.PERMISSIONS));
    ApiServer api =
        cluster.shutdown.add(
            new ApiServer(
                all,
                new PortAuthenticator(
                    policy.access,
                    !config.api().onLoopback(),
                    config.apiTrustsLoopback(),
                    localCallers(address -> false)),
                cluster.proofs,
                requests.serving.requestIds(),
                cluster.loops,
                requests.inFlight,
                new ApiServer.Requests(
                    config.request().maxBytes(), config.request().defaultTimeout().toNanos())));
    listen(api);
    return api;
  }

  /** Opens the gRPC port, and the second one for TLS if there is one. */
  private void listen(ApiServer api) throws IOException {
    InetSocketAddress address = new InetSocketAddress(config.api().bind(), config.api().port());
    if (config.apiPlaintext()) {
      api.listen(address);
    } else if (config.apiTrustsLoopback()) {
      api.listenSecureOffLoopback(address, apiTls());
    } else {
      api.listenSecure(address, apiTls());
    }
    if (config.apiTlsPort() != 0) {
      api.listenSecure(new InetSocketAddress(config.api().bind(), config.apiTlsPort()), apiTls());
    }
  }

  private LocalCallers localCallers(Predicate<InetAddress> containers) {
    return new LocalCallers(containers, config.http().trustsProxies(), CallerAccount::of);
  }

  private SslContext apiTls() throws IOException {
    return MeshTls.publicServer(cluster.certificates.of(config.apiCertificate()));
  }

  RestServer startHttp() throws IOException {
    return cluster.shutdown.add(
        RestServer.start(
            new InetSocketAddress(config.http().bind(), config.http().port()),
            new RestServer.Settings(
                config.request().defaultTimeout(),
                config.request().maxBytes(),
                config.http().corsOrigins(),
                cluster.certificates::isOwnName,
                config.http().plaintext()
                    ? null
                    : cluster.certificates.of(config.http().certificate())),
            new PortAuthenticator(
                policy.access,
                !config.http().onLoopback(),
                config.http().trustsLoopback(),
                localCallers(
                    config.http().containers()
                        ? new ContainerNetworks(cluster.runtime::nanos)
                        : address -> false)),
            requests.ingress,
            requests.serving,
            requests.served,
            control,
            adminChannels,
            cluster.proofs,
            List.of(this::addRoutes),
            ready,
            requests.metrics::scrape,
            cluster.loops,
            cluster.blocking));
  }

  private void addRoutes(RestRoutes routes) {
    for (Feature feature : features) {
      feature.addRoutes(routes);
      if (feature instanceof ClientRoutes forClients) {
        forClients.addClientRoutes(routes);
      }
    }
  }
}
