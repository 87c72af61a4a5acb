// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.link;

import java.util.function.BooleanSupplier;

/** A whole request, answer, probe or range of a model, on its way over one link after another. */
public final class Message {
  private final Traffic kind;
  private final long payloadBytes;
  private final Account account;
  private final BooleanSupplier wanted;
  private Trail trail;

  /** Follows all messages of one request. */
  public interface Account {
    /** The account of messages that belong to no request. */
    Account NONE = new Account() {};

    /** Returns the request's number in the results; negative if it has none. */
    default long number() {
      return -1;
    }

    /** Counts bytes that have crossed a link between sites. */
    default void onCarried(long bytes) {}

    /** Called when one of the messages is dropped. */
    default void onDropped(DropReason reason) {}
  }

  /**
   * Creates a message at the end of a trail.
   *
   * @param wanted false once the message need not be sent again if it is lost
   */
  public Message(
      Traffic kind, long payloadBytes, Trail trail, Account account, BooleanSupplier wanted) {
    this.kind = kind;
    this.payloadBytes = payloadBytes;
    this.trail = trail;
    this.account = account;
    this.wanted = wanted;
  }

  /** Returns a message that starts at a site and belongs to no request. */
  public static Message of(Traffic kind, long payloadBytes, int site) {
    return new Message(kind, payloadBytes, Trail.at(site), Account.NONE, () -> true);
  }

  public Traffic kind() {
    return kind;
  }

  /** Returns the size without headers. */
  public long payloadBytes() {
    return payloadBytes;
  }

  public Account account() {
    return account;
  }

  /** Returns the sites that the message has reached so far. */
  public Trail trail() {
    return trail;
  }

  /** Returns the site that the message has reached last. */
  public int site() {
    return trail.site();
  }

  boolean isWanted() {
    return wanted.getAsBoolean();
  }

  void reach(int site) {
    trail = new Trail(site, trail);
  }
}
