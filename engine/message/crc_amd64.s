#include "textflag.h"

// These are masks for VPSHUFB. The 16 bytes at position n move the first n bytes of a register to its end.
// Those at 16+n drop the first n bytes. The rest becomes zero.
DATA shifts<>+0(SB)/8, $0x8080808080808080
DATA shifts<>+8(SB)/8, $0x8080808080808080
DATA shifts<>+16(SB)/8, $0x0706050403020100
DATA shifts<>+24(SB)/8, $0x0f0e0d0c0b0a0908
DATA shifts<>+32(SB)/8, $0x8080808080808080
DATA shifts<>+40(SB)/8, $0x8080808080808080
GLOBL shifts<>(SB), RODATA|NOPTR, $48

// These are x^95 divided by the polynomial P of CRC-32, and P. The lowest bit has the highest power.
DATA barrett<>+0(SB)/8, $0xb4e5b025f7011641
DATA barrett<>+8(SB)/8, $0x1db710641
GLOBL barrett<>(SB), RODATA|NOPTR, $16

// func foldCRC(state uint32, b []byte, factors *factorTable) uint32
//
// The blocks are counted from the end of b. Each is multiplied by the power of x for its position, so no
// product waits for another. Their sum has 96 bits, and its remainder modulo P is the result.
TEXT ·foldCRC(SB), NOSPLIT|NOFRAME, $0-44
	MOVL  state+0(FP), AX
	MOVQ  b_base+8(FP), SI
	MOVQ  b_len+16(FP), DX
	MOVQ  factors+32(FP), DI
	MOVQ  DX, CX
	ANDQ  $15, CX // the bytes before the first whole block
	SUBQ  CX, DX  // the bytes that are left
	LEAQ  shifts<>(SB), BX
	VMOVD AX, X0

	// Zeros in front make a block of those first bytes. The state is added to the first four bytes of b,
	// which may reach into the next block.
	VPXOR      (SI), X0, X1
	VPSHUFB    (BX)(CX*1), X1, X1
	VPSHUFB    16(BX)(CX*1), X0, X0
	VPCLMULQDQ $0x00, (DI)(DX*1), X1, X2
	VPCLMULQDQ $0x11, (DI)(DX*1), X1, X3
	VPXOR      X2, X3, X4 // the sum
	ADDQ       CX, SI
	VPXOR      (SI), X0, X1
	JMP        multiply

block:
	ADDQ    $16, SI
	VMOVDQU (SI), X1

multiply:
	VMOVDQU    -16(DI)(DX*1), X0
	VPCLMULQDQ $0x00, X0, X1, X2
	VPCLMULQDQ $0x11, X0, X1, X3
	VPXOR      X2, X3, X3
	VPXOR      X3, X4, X4
	SUBQ       $16, DX
	JNZ        block

	// Barrett reduction: multiplying gives the quotient, and subtracting its multiple of P the remainder.
	VMOVDQU    barrett<>(SB), X0
	VPCLMULQDQ $0x00, X0, X4, X1
	VPCLMULQDQ $0x10, X0, X1, X1
	VPXOR      X1, X4, X4
	VPEXTRD    $2, X4, AX
	MOVL       AX, ret+40(FP)
	RET
