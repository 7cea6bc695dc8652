"""A table of 1,024-bit primes, from which the keys of a cluster's certificates are built.

Searching for one such prime takes Python dozens of modular exponentiations, and a control plane
has more than a dozen keys. Each prime is therefore stored, as its distance from a hash of its
index. The primes are public, so these keys must never protect anything real.
"""

from __future__ import annotations

import hashlib

BITS = 1024
OFFSETS = (
    843, 876, 424, 403, 453, 105, 376, 1283, 47, 843, 75, 331, 1284, 286, 516, 972, 388, 764, 1663,
    326, 158, 161, 1029, 2464, 704, 108, 1068, 1467, 889, 181, 498, 85, 738, 1861, 67, 214, 122,
    859, 902, 160, 1097, 942, 238, 909, 589, 1782, 142, 1437, 29, 329, 779, 98, 115, 23, 691, 708,
    201, 1420, 193, 16, 194, 730, 17, 1882, 484, 186, 55, 1597, 704, 252, 153, 289, 374, 103, 468,
    389, 438, 85, 150, 463, 89, 566, 484, 1039, 1741, 992, 1985, 308, 145, 992, 779, 605, 1351, 205,
    548, 1308, 1553, 511, 720, 522, 468, 550, 316, 2339, 2272, 1333, 45, 145, 145, 115, 666, 233,
    182, 2323, 1326, 592, 932, 37, 180, 851, 934, 169, 83, 317, 29, 545, 1773, 150, 743, 265, 793,
    948, 264, 1175, 1245, 335, 297, 6, 339, 764, 473, 1669, 60, 522, 7, 184, 146, 43, 236, 1477,
    1095, 40, 1196, 24, 2078, 506, 60, 64, 36, 287, 1292, 175, 168, 370, 325, 1022, 655, 4902, 447,
    810, 1325, 92, 344, 832, 982, 1014, 990, 1475, 344, 55, 437, 240, 919, 1104, 855, 178, 191, 438,
    192, 175, 3092, 242, 771, 253, 929, 1835, 2779, 288, 145, 1161, 1351, 147, 735, 1749, 1272,
    1048, 40, 23, 567, 164, 1366, 203, 3484, 133, 2482, 806, 89, 915, 1058, 956, 785, 42, 337, 93,
    532, 679, 193, 1743, 1839, 2272, 447, 1321, 1490, 1014, 2263, 339, 15, 720, 1924, 6, 1951, 38,
    73, 1341, 2445, 1257, 592, 185, 72, 907, 472, 513, 869, 1124, 1231, 579,
)  # fmt: skip


def get_prime(index: int) -> int:
    """Return a prime whose top two bits are set, so that a product of two has 2,048 bits."""
    digest = hashlib.shake_256(f"prime/{index}".encode()).digest(BITS // 8)
    return (int.from_bytes(digest, "big") | 3 << (BITS - 2)) + OFFSETS[index]
