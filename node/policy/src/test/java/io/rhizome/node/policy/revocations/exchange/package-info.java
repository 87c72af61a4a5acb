// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.policy.revocations.exchange;

import org.jspecify.annotations.NullMarked;
