import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.*;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.string.StringDecoder;
import io.netty.handler.ssl.*;
import java.io.File;

/** Prints what it receives over TLS 1.3. It has no handler for close_notify. Arguments: port, folder of certificates. */
public class Receiver {
    public static void main(String[] args) throws Exception {
        SslContext tls = SslContextBuilder.forServer(new File(args[1], "server.pem"), new File(args[1], "server.key"))
            .sslProvider(SslProvider.JDK).protocols("TLSv1.3").build();
        new ServerBootstrap().group(new NioEventLoopGroup(1)).channel(NioServerSocketChannel.class)
            .childHandler(new ChannelInitializer<Channel>() {
                protected void initChannel(Channel c) {
                    c.pipeline().addLast(tls.newHandler(c.alloc()), new StringDecoder(), new SimpleChannelInboundHandler<String>() {
                        protected void channelRead0(ChannelHandlerContext context, String text) {
                            System.out.print(text);
                            System.out.flush();
                        }
                    });
                }
            }).bind("127.0.0.1", Integer.parseInt(args[0])).sync();
        System.out.println("receiver is ready");
    }
}
