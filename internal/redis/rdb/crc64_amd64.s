#include "textflag.h"

// FOLD moves the remainder in X forward by multiplying its halves by the factors in
// K, and adds (XOR) the 16 bytes that are there.
#define FOLD(X, K, there) \
	VPCLMULQDQ $0x00, K, X, X8; \
	VPCLMULQDQ $0x11, K, X, X; \
	VPXOR X8, X, X; \
	VPXOR there, X, X

// func foldCLMUL(crc uint64, data *byte, blocks int, by *[2][2]uint64, last *[16]byte)
TEXT ·foldCLMUL(SB), NOSPLIT, $0-40
	MOVQ data+8(FP), SI
	MOVQ blocks+16(FP), CX
	MOVQ by+24(FP), DX
	MOVQ last+32(FP), DI
	VMOVDQU (DX), X6   // by four times 16 bytes
	VMOVDQU 16(DX), X7 // by 16 bytes
	VMOVQ crc+0(FP), X4
	VPXOR (SI), X4, X0
	VMOVDQU 16(SI), X1
	VMOVDQU 32(SI), X2
	VMOVDQU 48(SI), X3
	JMP next

block:
	FOLD(X0, X6, (SI))
	FOLD(X1, X6, 16(SI))
	FOLD(X2, X6, 32(SI))
	FOLD(X3, X6, 48(SI))

next:
	ADDQ $64, SI
	DECQ CX
	JNZ block
	FOLD(X0, X7, X1)
	FOLD(X0, X7, X2)
	FOLD(X0, X7, X3)
	VMOVDQU X0, (DI)
	VZEROUPPER
	RET
