// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.members;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.Residency;
import io.rhizome.store.Digest;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Encodes the models of engines as gossip advertisements. The manifest digest is replaced by a
 * marker and a digest of the engine's site, address and model name, so two nodes that attach one
 * engine advertise the same value. The site counts because different sites reuse private addresses
 * and host names.
 *
 * <pre>
 * digits  content
 *  0-15   the marker
 * 16-23   of the digest of the engine, or the marker of the Open Inference Protocol
 * 24-39   if the weights are known: their marker (6), their source (2), their date (8)
 * 40-55   if the weights are known: their digest
 * 56-63   of the digest of the engine, or the marker of an engine that is away
 * </pre>
 *
 * <p>Without weights, digits 24 to 55 continue the digest of the engine. The two highest bits of
 * the source tell that the node refuses the name's chats or its embeddings. Release 0.6 then sees
 * no weights.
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

  private static final String WEIGHTS_MARK = "776774";
  private static final int WEIGHTS_START = 24;
  private static final int SOURCE_START = 30;
  private static final int DATE_START = 32;
  private static final int DIGEST_START = 40;
  private static final int WEIGHTS_END = DIGEST_START + Weights.DIGITS;

  private static final int REFUSES_CHATS = 0x40;
  private static final int REFUSES_EMBEDDINGS = 0x80;

  private EngineResidency() {}

  /** Returns an advertisement that tells which requests the node refuses for its weights. */
  public static Residency refusing(Residency held, boolean chats, boolean embeddings) {
    if (!chats && !embeddings) {
      return held;
    }
    int code = sourceOf(held) | (chats ? REFUSES_CHATS : 0) | (embeddings ? REFUSES_EMBEDDINGS : 0);
    String manifest =
        held.manifest().substring(0, WEIGHTS_START)
            + WEIGHTS_MARK
            + HexFormat.of().toHexDigits((byte) code)
            + held.manifest().substring(DATE_START);
    return new Residency(held.model(), held.version(), manifest, held.state());
  }

  public static boolean refusesChats(Residency held) {
    return (sourceOf(held) & REFUSES_CHATS) != 0;
  }

  public static boolean refusesEmbeddings(Residency held) {
    return (sourceOf(held) & REFUSES_EMBEDDINGS) != 0;
  }

  private static int sourceOf(Residency held) {
    return isEngineModel(held) && held.manifest().startsWith(WEIGHTS_MARK, WEIGHTS_START)
        ? HexFormat.fromHexDigits(held.manifest(), SOURCE_START, DATE_START)
        : 0;
  }

  /** Returns an advertisement with the weights of an origin, if those are known. */
  public static Residency withWeights(Residency held, ModelOrigin origin) {
    Weights weights = origin.weights();
    if (weights == null) {
      return held;
    }
    HexFormat hex = HexFormat.of();
    String manifest =
        held.manifest().substring(0, WEIGHTS_START)
            + WEIGHTS_MARK
            + hex.toHexDigits((byte) weights.source().code)
            + hex.toHexDigits((int) origin.createdSeconds())
            + weights.digest()
            + held.manifest().substring(WEIGHTS_END);
    return new Residency(held.model(), held.version(), manifest, held.state());
  }

  /** Returns the weights that the advertisement of an engine's model names. */
  public static Optional<Weights> weights(Residency held) {
    int code = sourceOf(held) & ~(REFUSES_CHATS | REFUSES_EMBEDDINGS);
    return Stream.of(Weights.Source.values())
        .filter(source -> source.code == code)
        .findFirst()
        .map(source -> new Weights(source, held.manifest().substring(DIGEST_START, WEIGHTS_END)));
  }

  /** Returns what {@link #withWeights} put into the advertisement of an engine's model. */
  public static ModelOrigin origin(Residency held) {
    return weights(held)
        .map(weights ->
            new ModelOrigin(
                weights,
                HexFormat.fromHexDigitsToLong(held.manifest(), DATE_START, DIGEST_START),
                ""))
        .orElse(ModelOrigin.UNKNOWN);
  }

  /** Returns whether two advertisements are of one model of one engine, whatever its weights. */
  public static boolean isSameEngine(Residency some, Residency other) {
    return some.manifest().regionMatches(0, other.manifest(), 0, WEIGHTS_START)
        && some.manifest().endsWith(other.manifest().substring(WEIGHTS_END));
  }

  /**
   * Marks an advertisement as that of a model which its engine cannot serve now. The digest
   * changes, so that no peer leaves the engine to this node.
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
    return isEngineManifest(held.manifest());
  }

  /** Returns whether a manifest id, as the public API shows it, is that of an engine's model. */
  public static boolean isEngineManifest(String manifestId) {
    return manifestId.startsWith(MARK_IN_HEX);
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
    return withWeights(
        new Residency(meshName, VERSION, Digest.of(digest).toString(), state), model.origin());
  }
}
