// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.engines;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.Residency;
import io.rhizome.store.Digest;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/**
 * Encodes the models of engines as gossip advertisements. The manifest digest is replaced by a
 * marker and a digest of the engine's site, address and model name, so two nodes that attach one
 * engine advertise the same value. The site counts because different sites reuse private addresses
 * and host names.
 */
public final class EngineResidency {
  /** All models of engines have this version: engines do not count theirs. */
  public static final long VERSION = 1;

  private static final byte[] MARK = "engine\0\0".getBytes(StandardCharsets.US_ASCII);
  private static final String MARK_IN_HEX = HexFormat.of().formatHex(MARK);

  /** The longer marker of models that take tensors. */
  private static final String OPEN_INFERENCE_MARK = MARK_IN_HEX + "6f697000";

  /** Ends the digest of a model whose engine is away. */
  private static final String AWAY_MARK = "61776179";

  private EngineResidency() {}

  /**
   * Marks an advertisement as that of a model which its engine cannot serve now. The digest
   * changes, because older nodes leave an engine to any node that advertises the same digest.
   */
  public static Residency asAway(Residency held) {
    return new Residency(
        held.model(), held.version(), identity(held) + AWAY_MARK, Residency.State.STORED);
  }

  /** Returns whether that is the model of an engine that cannot serve it now. */
  public static boolean isAway(Residency held) {
    return isEngineModel(held) && !held.state().isServed();
  }

  /** The part of the digest that stays the same while the engine is away. */
  public static String identity(Residency held) {
    return held.manifest().substring(0, Math.max(0, held.manifest().length() - AWAY_MARK.length()));
  }

  /** Returns whether the model's engine is a server of the Open Inference Protocol. */
  public static boolean isOpenInference(Residency held) {
    return held.manifest().startsWith(OPEN_INFERENCE_MARK);
  }

  /** Marks an advertisement as that of a server of the Open Inference Protocol. */
  public static Residency asOpenInference(Residency held) {
    return new Residency(
        held.model(),
        held.version(),
        OPEN_INFERENCE_MARK + held.manifest().substring(OPEN_INFERENCE_MARK.length()),
        held.state());
  }

  /** Returns whether that is the model of an engine, which has no manifest and no files. */
  public static boolean isEngineModel(Residency held) {
    return held.manifest().startsWith(MARK_IN_HEX);
  }

  /** Returns whether a usable member has an engine with a model of that name. */
  public static boolean isOffered(String model, MembershipView members) {
    return members.models().anyMatch(held -> held.model().equals(model) && isEngineModel(held));
  }

  /** Returns whether a usable member has the files of a model of that name, to run it itself. */
  public static boolean isStored(String model, MembershipView members) {
    return members.models().anyMatch(held -> held.model().equals(model) && !isEngineModel(held));
  }

  /**
   * The advertisement of a model.
   *
   * @param site the site of the engine; empty if the mesh has no sites
   * @param engine the address of the engine, the same wherever it is attached
   */
  public static Residency of(String meshName, String site, String engine, EngineModel model) {
    String place = site.isEmpty() ? engine : site + "\n" + engine;
    byte[] identity = (place + "\n" + model.ownName()).getBytes(StandardCharsets.UTF_8);
    byte[] digest = Digest.sha256(identity).bytes();
    ByteBuffer.wrap(digest).put(MARK);
    Residency.State state = model.loaded() ? Residency.State.READY : Residency.State.EVICTED;
    return new Residency(meshName, VERSION, Digest.of(digest).toString(), state);
  }
}
