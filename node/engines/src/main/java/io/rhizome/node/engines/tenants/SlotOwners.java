// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.tenants;

import io.rhizome.scheduler.admission.EngineSlots;
import io.rhizome.scheduler.prompts.Prompt;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Knows whose prompt each slot of a llama.cpp has cached. A request reuses only a cache that is
 * known to be its tenant's, so this class chooses its slot. The server may be older than the node,
 * so at first no owner is known. While only one tenant has called, the server chooses for callers
 * without a key, and for all once every slot is that tenant's. Thread-safe.
 */
final class SlotOwners {
  private final List<Slot> slots = new ArrayList<>();
  private @Nullable String firstTenant;
  private boolean shared;

  /** The running requests whose slots the server has chosen. */
  private int unsteered;

  private long uses;

  private static final class Slot {
    /** Null if the cache may hold anybody's prompt. */
    @Nullable String owner;

    Prompt prompt = Prompt.NONE;
    int running;
    long lastUse;
  }

  /** A request's use of the server. */
  final class Use {
    /** The slot for the request; -1 if the server chooses. */
    final int slot;

    /** True if the request may use the slot's cache. */
    final boolean reuses;

    /** The idle slots to overwrite first, because the server may choose one of them. */
    final List<Integer> foreign;

    private final String tenant;
    private final long number = ++uses;

    private Use(String tenant, int slot, boolean reuses, List<Integer> foreign) {
      this.tenant = tenant;
      this.slot = slot;
      this.reuses = reuses;
      this.foreign = foreign;
    }

    /** The prompt has replaced the slot's cache. A request that is cancelled earlier leaves it. */
    void onRead() {
      synchronized (SlotOwners.this) {
        for (int index : slot < 0 ? foreign : List.of(slot)) {
          Slot used = slots.get(index);
          if (used.lastUse == number
              && used.running == (slot < 0 ? 0 : 1)
              && unsteered == (slot < 0 ? 1 : 0)) {
            used.owner = tenant;
          }
        }
      }
    }

    void onEnded() {
      synchronized (SlotOwners.this) {
        if (slot < 0) {
          unsteered--;
        } else {
          slots.get(slot).running--;
        }
      }
    }
  }

  /**
   * Begins a request.
   *
   * @param keyless true for a caller without a key
   * @param slotCount the server's slots; 0 if they are unknown, so that no cache can be reused
   * @param steerable tells whether the server will keep the request to the slot that it names
   */
  synchronized Use begin(
      String tenant, boolean keyless, Prompt prompt, int slotCount, BooleanSupplier steerable) {
    firstTenant = firstTenant == null ? tenant : firstTenant;
    shared |= !tenant.equals(firstTenant);
    int count = Math.min(slotCount, EngineSlots.MAX);
    boolean free = !shared && (keyless || ownsAll(tenant, count));
    if (free || count <= 0) {
      unsteered++;
      return new Use(tenant, -1, free, List.of());
    }
    while (slots.size() < count) {
      slots.add(new Slot());
    }
    List<Slot> usable = slots.subList(0, count);
    return steerable.getAsBoolean() ? steer(tenant, prompt, usable) : release(tenant, usable);
  }

  private boolean ownsAll(String tenant, int count) {
    return count > 0
        && slots.size() >= count
        && slots.stream().allMatch(slot -> tenant.equals(slot.owner));
  }

  /** Chooses a free slot: the tenant's with the longest common start, or the longest unused. */
  private Use steer(String tenant, Prompt prompt, List<Slot> usable) {
    Slot chosen =
        Collections.min(
            usable,
            Comparator.<Slot>comparingInt(slot -> slot.running)
                .thenComparingInt(
                    slot -> tenant.equals(slot.owner) ? -prompt.sharedBytes(slot.prompt) : 0)
                .thenComparingLong(slot -> slot.lastUse));
    Use use = new Use(tenant, usable.indexOf(chosen), tenant.equals(chosen.owner), List.of());
    chosen.owner = use.reuses ? tenant : null;
    chosen.prompt = prompt;
    chosen.running++;
    chosen.lastUse = use.number;
    return use;
  }

  /** Leaves the choice to the server, so any slot of another tenant may get this one's prompt. */
  private Use release(String tenant, List<Slot> usable) {
    unsteered++;
    List<Slot> others = usable.stream().filter(slot -> !tenant.equals(slot.owner)).toList();
    List<Integer> idle =
        others.stream().filter(slot -> slot.running == 0).map(usable::indexOf).toList();
    Use use = new Use(tenant, -1, true, idle);
    for (Slot slot : others) {
      slot.owner = null;
      slot.lastUse = use.number;
    }
    return use;
  }
}
