// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import com.fasterxml.jackson.annotation.JsonCreator;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A model of a mesh scenario. Times hold for a machine of speed 1.
 *
 * @param count the number of such models; several are named {@code name-1}, {@code name-2}...
 * @param size the size of the files, and of the model in memory
 * @param load the time to load the model from disk
 * @param service the mean run time of a request
 * @param constant true if all runs take the same time; otherwise times are exponential
 * @param holders the tiers, sites or nodes that start with the model loaded and pinned
 * @param engine describes a language model, whose sizes and times follow from tokens; else null
 */
public record ModelSetup(
    String name,
    Integer count,
    DataSize size,
    Duration load,
    Duration service,
    boolean constant,
    DataSize request,
    DataSize answer,
    List<String> holders,
    @Nullable Engine engine) {
  /** The most models of a scenario, which is the most that one node stores. */
  public static final int MAX_MODELS = 256;

  private static final long MAX_FILE_BYTES = 100_000_000_000L;
  private static final long MAX_MESSAGE_BYTES = 1_000_000_000L;

  public ModelSetup {
    name = SetupFields.name("name", name);
    SetupFields.require(
        name.matches("[A-Za-z0-9][A-Za-z0-9._-]{0,58}"),
        "name must be 1 to 59 letters, digits, dots, hyphens or underscores, not '" + name + "'");
    count = SetupFields.whole("count", count, 1, 1, MAX_MODELS);
    size = SetupFields.or(size, DataSize.parse("100MB"));
    SetupFields.require(
        size.bytes() > 0 && size.bytes() <= MAX_FILE_BYTES, "size must be from 1B to 100GB");
    load = SetupFields.pause("load", load, Duration.ofSeconds(1));
    service = SetupFields.period("service", service, Duration.ofMillis(20));
    request = SetupFields.or(request, DataSize.parse("10KB"));
    SetupFields.require(request.bytes() <= MAX_MESSAGE_BYTES, "request must be at most 1GB");
    answer = SetupFields.or(answer, DataSize.parse("1KB"));
    SetupFields.require(answer.bytes() <= MAX_MESSAGE_BYTES, "answer must be at most 1GB");
    holders = SetupFields.list(holders);
  }

  /** Returns a model with the defaults. */
  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  public static ModelSetup named(String name) {
    return ScenarioTypes.withField(ModelSetup.class, "name", name);
  }

  /** Returns this model as a language model with the default engine. */
  public ModelSetup withEngine() {
    Engine usual = ScenarioTypes.defaults(Engine.class);
    return new ModelSetup(
        name, count, size, load, service, constant, request, answer, holders, usual);
  }

  /** Returns the names of the {@code count} models. */
  public List<String> names() {
    return count == 1
        ? List.of(name)
        : IntStream.rangeClosed(1, count).mapToObj(number -> name + "-" + number).toList();
  }

  /**
   * The engine that each holder runs for a language model.
   *
   * @param prefill the prompt tokens that it reads in a second
   * @param token the time for each token of an answer
   * @param cache the tokens that its prefix cache holds
   */
  public record Engine(Integer prefill, Duration token, Integer cache) {
    public Engine {
      prefill = SetupFields.whole("prefill", prefill, 10_000, 1, 100_000_000);
      token = SetupFields.pause("token", token, Duration.ofMillis(25));
      SetupFields.require(token.toSeconds() < 60, "token must be less than 1m");
      cache = SetupFields.whole("cache", cache, 1_000_000, 0, 1_000_000_000);
    }
  }
}
