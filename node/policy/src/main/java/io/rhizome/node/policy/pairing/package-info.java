// SPDX-License-Identifier: Apache-2.0
/**
 * Pairing: a short code gives one machine a join token or an API key. Start reading at {@link
 * io.rhizome.node.policy.pairing.OpenCode}, which holds the rules of a code.
 *
 * <p>A new code: an operator signs a {@code PairingOffer} -> {@code PairingFeature} -> {@code
 * PairingCodes}.
 *
 * <p>Its use: {@code PairingClient} -> {@code ExchangeService} -> {@code OpenCode}, with a {@code
 * KeyExchange} on each side; then {@code PairingOffer} -> {@code PolicyStore}.
 */
@NullMarked
package io.rhizome.node.policy.pairing;

import org.jspecify.annotations.NullMarked;
