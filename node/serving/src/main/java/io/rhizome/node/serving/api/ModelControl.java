// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api;

import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.protocol.MalformedException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Lets clients load and unload models, as in Triton's model repository extension. Stock clients
 * cannot authenticate as operators, so the feature is off unless the operator enables it for all
 * clients.
 *
 * <p>Thread-safe and non-blocking.
 */
public final class ModelControl {
  /** Accepted because Triton's clients always send it. Models here have no dependents. */
  private static final List<String> UNLOAD_PARAMETERS = List.of("unload_dependents");

  private final boolean allowed;
  private final Function<String, CompletableFuture<Void>> load;
  private final Function<String, CompletableFuture<Void>> unload;

  /**
   * Creates the control.
   *
   * @param allowed {@code api.allowModelControl}
   * @param load fetches a model's newest version if necessary and serves it
   * @param unload stops serving all versions of a model on this node
   */
  public ModelControl(
      boolean allowed,
      Function<String, CompletableFuture<Void>> load,
      Function<String, CompletableFuture<Void>> unload) {
    this.allowed = allowed;
    this.load = load;
    this.unload = unload;
  }

  /**
   * Loads a model on this node. Fails with a {@link ModelException}, {@code FORBIDDEN} if model
   * control is off.
   *
   * @param parameters the request's parameter names; none is supported
   */
  public CompletableFuture<Void> load(String name, Collection<String> parameters)
      throws MalformedException {
    require(name, parameters, List.of());
    return allowed ? load.apply(name) : off("load", name);
  }

  /**
   * Unloads a model from this node. Fails like {@link #load}.
   *
   * @param parameters the request's parameter names; only {@code unload_dependents} is supported
   */
  public CompletableFuture<Void> unload(String name, Collection<String> parameters)
      throws MalformedException {
    require(name, parameters, UNLOAD_PARAMETERS);
    return allowed ? unload.apply(name) : off("unload", name);
  }

  private static void require(String name, Collection<String> given, List<String> supported)
      throws MalformedException {
    if (name.isEmpty()) {
      throw new MalformedException("model_name is missing");
    }
    for (String parameter : given) {
      if (!supported.contains(parameter)) {
        throw new MalformedException(
            "parameters.%s is not supported: a model runs as it was pushed; push another version"
                .formatted(parameter));
      }
    }
  }

  private static CompletableFuture<Void> off(String verb, String name) {
    return CompletableFuture.failedFuture(
        new ModelException(
            ModelException.Code.FORBIDDEN,
            "clients may not %s models: api.allowModelControl is false; an operator may: `rhizome model %s %s`"
                .formatted(verb, verb, name)));
  }
}
