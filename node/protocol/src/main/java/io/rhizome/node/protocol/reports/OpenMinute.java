// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol.reports;

import io.rhizome.gossip.NodeId;
import io.rhizome.v1.LinkReport;
import io.rhizome.v1.Report;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Counts a node's requests until their minute is closed. Thread-safe. */
public final class OpenMinute {
  /** The name for requests that named no model, or none that a model could have. */
  public static final String UNKNOWN_MODEL = "(unknown)";

  /** Clients choose the names of failed requests, which may take only some of the rows. */
  private static final int MAX_MODELS_WITH_FAILURE_FIRST = 64;

  private static final int MAX_PEERS = 4_096;

  /**
   * Alerts repeat a client's name in commands and chat messages, so it has no special character.
   */
  private static final Pattern MODEL_NAME = Pattern.compile("[\\w.:/@+-]{1,128}");

  private final Map<String, ModelSum> models = new HashMap<>();
  private final KeySums keys = new KeySums();
  private final Map<NodeId, LinkReport.Builder> peers = new HashMap<>();
  private int modelsWithFailureFirst;

  /**
   * A request that has ended.
   *
   * @param model any text if the request failed
   * @param failure the reason, such as {@code overloaded}; empty if the request succeeded
   * @param firstTokenNanos negative unless a language model answered
   */
  public record Ended(
      App app,
      String model,
      String failure,
      long nanos,
      long inputTokens,
      long outputTokens,
      long firstTokenNanos) {
    /** Creates a request without tokens. */
    public Ended(App app, String model, String failure, long nanos) {
      this(app, model, failure, nanos, 0, 0, -1);
    }
  }

  /** Counts a request for its model and its app. */
  public synchronized void add(Ended request) {
    String model = request.failure().isEmpty() ? request.model() : nameOfFailed(request.model());
    if (!request.app().equals(App.BENCH)) {
      sumOf(model).add(request);
    }
    keys.of(request.app(), model).add(request);
  }

  /** Returns a name that a client has sent, or {@link #UNKNOWN_MODEL} if no model can have it. */
  public static String printableName(String model) {
    return MODEL_NAME.matcher(model).matches() ? model : UNKNOWN_MODEL;
  }

  private String nameOfFailed(String model) {
    if (models.containsKey(model)) {
      return model;
    }
    String name = printableName(model);
    return !models.containsKey(name) && ++modelsWithFailureFirst > MAX_MODELS_WITH_FAILURE_FIRST
        ? ReportSum.OTHER_MODELS
        : name;
  }

  /** Counts a request that a model answers as the fallback of another name. */
  public synchronized void addFallback(String asked, String model) {
    sumOf(model).addFallbacks(asked, 1);
  }

  private ModelSum sumOf(String model) {
    boolean fits = models.size() < ReportSum.MAX_ROWS || models.containsKey(model);
    return models.computeIfAbsent(fits ? model : ReportSum.OTHER_MODELS, name -> new ModelSum());
  }

  /** Counts an attempt that was sent to a peer. */
  public synchronized void addAttempt(NodeId peer) {
    LinkReport.Builder link = linkTo(peer);
    link.setAttempts(link.getAttempts() + 1);
  }

  /** Counts an attempt that a peer did not answer. */
  public synchronized void addLostAttempt(NodeId peer) {
    LinkReport.Builder link = linkTo(peer);
    link.setFailed(link.getFailed() + 1);
  }

  private LinkReport.Builder linkTo(NodeId peer) {
    return peers.size() < MAX_PEERS || peers.containsKey(peer)
        ? peers.computeIfAbsent(peer, first -> LinkReport.newBuilder())
        : LinkReport.newBuilder();
  }

  /** Returns the models, keys and links so far. Each peer has a link, named after its site. */
  public synchronized Report.Builder peek(Function<NodeId, String> siteOf) {
    Report.Builder report = Report.newBuilder();
    models.forEach((name, sum) -> report.addModels(sum.toReport(name)));
    report.addAllKeys(keys.toReports(ReportSum.MAX_ROWS));
    peers.forEach((peer, link) -> report.addLinks(link.setTo(siteOf.apply(peer)).build()));
    return report;
  }

  /** Returns what {@link #peek} does, and begins the next minute. */
  public synchronized Report.Builder take(Function<NodeId, String> siteOf) {
    Report.Builder report = peek(siteOf);
    models.clear();
    keys.clear();
    peers.clear();
    modelsWithFailureFirst = 0;
    return report;
  }
}
