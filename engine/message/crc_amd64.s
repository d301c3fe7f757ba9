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

// ADD_BLOCK adds the product of the block X1 and the factors at address to the sum X4.
#define ADD_BLOCK(address) \
	VMOVDQU    address, X3       \
	VPCLMULQDQ $0x00, X3, X1, X2 \
	VPCLMULQDQ $0x11, X3, X1, X3 \
	VPXOR      X2, X3, X3        \
	VPXOR      X3, X4, X4

// func foldCRC(state uint32, b []byte, factorsEnd *[2]uint64, copyTo, prefetch *byte) uint32
//
// The blocks are counted from the end of b. Each is multiplied by the power of x for its position, so no
// product waits for another. Their sum has 96 bits, and its remainder modulo P is the result.
TEXT ·foldCRC(SB), NOSPLIT|NOFRAME, $0-60
	MOVQ b_base+8(FP), SI
	MOVQ b_len+16(FP), DX
	MOVQ factorsEnd+32(FP), DI
	MOVQ copyTo+40(FP), R8
	MOVQ DX, CX
	ANDQ $15, CX // the bytes before the first whole block

	// Zeros in front make a block of those bytes. The state is added to the first four bytes of b, which
	// may reach into the whole block.
	VMOVDQU (SI), X5
	VMOVDQU (SI)(CX*1), X6
	MOVL    state+0(FP), AX
	VMOVD   AX, X0
	LEAQ    shifts<>(SB), BX
	VPXOR   X0, X5, X1
	VPSHUFB (BX)(CX*1), X1, X1
	VPSHUFB 16(BX)(CX*1), X0, X0
	VPXOR   X4, X4, X4

	// From here on, AX is the position of a block, counted from the end of b.
	MOVQ  CX, AX
	SUBQ  DX, AX
	ADDQ  DX, SI
	ADD_BLOCK(-16(DI)(AX*1))
	VPXOR X0, X6, X1
	TESTQ R8, R8
	JZ    sum

	VMOVDQU X5, (R8)
	VMOVDQU X6, (R8)(CX*1)
	ADDQ    DX, R8
	MOVQ    prefetch+48(FP), R9
	ADDQ    DX, R9
	JMP     sumCopied

copyNext:
	PREFETCHT0 (R9)(AX*1)
	VMOVDQU    (SI)(AX*1), X1
	VMOVDQU    X1, (R8)(AX*1)

sumCopied:
	ADD_BLOCK((DI)(AX*1))
	ADDQ $16, AX
	JNZ  copyNext
	JMP  reduce

loadNext:
	VMOVDQU (SI)(AX*1), X1

sum:
	ADD_BLOCK((DI)(AX*1))
	ADDQ $16, AX
	JNZ  loadNext

reduce:
	// Barrett reduction: multiplying gives the quotient, and subtracting its multiple of P the remainder.
	VPCLMULQDQ $0x00, barrett<>(SB), X4, X1
	VPCLMULQDQ $0x10, barrett<>(SB), X1, X1
	VPXOR      X1, X4, X4
	VPEXTRD    $2, X4, AX
	MOVL       AX, ret+56(FP)
	RET
